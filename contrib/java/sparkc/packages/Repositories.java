package sparkc.packages;

import java.net.Authenticator;
import java.net.PasswordAuthentication;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ivy.plugins.resolver.ChainResolver;
import org.apache.ivy.plugins.resolver.DependencyResolver;
import org.apache.ivy.plugins.resolver.IBiblioResolver;

/**
 * The repositories that Ivy asks. Passwords move from their URLs to here, since Ivy would write
 * them to its messages and its cache.
 */
final class Repositories extends Authenticator {
  private static final Pattern WITH_LOGIN = Pattern.compile("(?i)(https?://)([^:/]*):(.*)@(.*)");
  private static final int ATTEMPTS_MAX =
      2; // for HEAD and GET; Java would make 20, and lock accounts

  private final Set<String> names = new LinkedHashSet<>();
  private final NavigableMap<String, PasswordAuthentication> logins = new TreeMap<>();
  private final Map<String, Integer> attempts = new TreeMap<>(); // by URL
  private final Set<String> refusing = new LinkedHashSet<>();

  void add(DependencyResolver resolver) {
    if (resolver instanceof ChainResolver chain) {
      chain.getResolvers().forEach(this::add);
    } else if (resolver instanceof IBiblioResolver maven && maven.getRoot() != null) {
      maven.setRoot(takeLogin(maven.getRoot().trim()));
      names.add(maven.getRoot());
    } else if (resolver != null) {
      names.add(resolver.getName());
    }
  }

  /** Sentences for an error, each with a space before it. */
  String describe() {
    return (names.isEmpty() ? "" : " The repositories are " + String.join(", ", names) + ".")
        + (refusing.isEmpty()
            ? ""
            : " The login is missing or wrong for " + String.join(", ", refusing) + ".");
  }

  private String takeLogin(String url) {
    Matcher parts = WITH_LOGIN.matcher(url);
    if (!parts.matches()) {
      return url;
    }
    String root = URI.create(parts.group(1) + parts.group(4)).normalize().toString();
    logins.put(
        root,
        new PasswordAuthentication(decode(parts.group(2)), decode(parts.group(3)).toCharArray()));
    return root;
  }

  private static String decode(String text) {
    String escaped = text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B");
    return URLDecoder.decode(escaped, StandardCharsets.UTF_8);
  }

  /** A root ends with a slash, so no other host matches it. The longest one comes first. */
  @Override
  protected PasswordAuthentication getPasswordAuthentication() {
    String url = String.valueOf(getRequestingURL());
    if (getRequestorType() == RequestorType.SERVER
        && attempts.merge(url, 1, Integer::sum) <= ATTEMPTS_MAX) {
      for (String root : logins.descendingKeySet()) {
        if (url.startsWith(root)) {
          return logins.get(root);
        }
      }
    }
    refusing.add(getRequestingHost());
    return null;
  }
}
