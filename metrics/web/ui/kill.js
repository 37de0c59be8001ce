'use strict';
const login = /^#key=([0-9a-f]+)$/.exec(location.hash);
if (login) {
  history.replaceState(null, '', location.pathname);
  localStorage.setItem('sparkc-key', login[1]);
}
addEventListener('submit', event => {
  if (!confirm(event.target.dataset.question)) return event.preventDefault();
  const url = new URL(event.target.action);
  url.searchParams.set('key', localStorage.getItem('sparkc-key') ?? '');
  event.target.action = url;
});
