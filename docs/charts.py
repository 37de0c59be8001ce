"""Two kinds of chart, as SVG. The same figures give the same bytes, so a test can tell whether a chart is current."""

import html
import math
from collections.abc import Callable

WIDTH, ROW = 760, 26
OURS, OTHERS, INK = "#1f6feb", "#9aa4b0", "#24292f"
RATIO_TICKS = (0.01, 0.03, 0.1, 0.3, 1, 3)


def text(x: float, y: float, words: str, attributes: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {attributes}>{html.escape(words)}</text>'


def svg(height: int, parts: list[str]) -> str:
    """With a background of its own, so that it can be read on a dark page."""
    size = f'width="{WIDTH}" height="{height}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} viewBox="0 0 {WIDTH} {height}" '
    head += f'font-family="sans-serif" font-size="13" fill="{INK}">'
    return "\n".join([head, f'<rect {size} fill="white"/>', *parts, "</svg>\n"])


def bars(panels: dict[str, dict[str, float]], format_value: Callable[[float], str]) -> str:
    """Panels side by side, each with a linear scale from zero. The first bar of each is highlighted."""
    parts, width = [], WIDTH / len(panels)
    for column, (title, values) in enumerate(panels.items()):
        left = column * width + 75
        parts.append(text(left, 22, title, 'font-weight="bold"'))
        for row, (name, value) in enumerate(values.items()):
            top, length = 36 + row * ROW, (width - 135) * value / max(values.values())
            color = OTHERS if row else OURS
            parts.append(text(left - 8, top + 14, name, 'text-anchor="end"'))
            parts.append(f'<rect x="{left:.1f}" y="{top}" width="{length:.1f}" height="18" fill="{color}"/>')
            parts.append(text(left + length + 6, top + 14, format_value(value)))
    return svg(44 + ROW * max(map(len, panels.values())), parts)


def dots(title: str, ratios: dict[str, list[float]]) -> str:
    """A row of dots for each list, on a logarithmic scale. A ratio beyond the scale is drawn at its end."""
    left, right, bottom = 150, WIDTH - 30, 36 + ROW * len(ratios)
    least, most = RATIO_TICKS[0], RATIO_TICKS[-1]

    def x(ratio: float) -> float:
        return left + (right - left) * math.log(min(max(ratio, least), most) / least, most / least)

    parts = [text(left, 22, title, 'font-weight="bold"')]
    for tick in RATIO_TICKS:
        parts.append(f'<path d="M{x(tick):.1f} 32V{bottom}" stroke="{INK if tick == 1 else "#d8dee4"}"/>')
        parts.append(text(x(tick), bottom + 16, f"{'≤ ' * (tick == least)}{tick}", 'text-anchor="middle"'))
    for row, (name, values) in enumerate(ratios.items()):
        y = 48 + row * ROW
        parts.append(text(left - 12, y + 4, name, 'text-anchor="end"'))
        parts += (f'<circle cx="{x(value):.1f}" cy="{y}" r="4" fill="{OURS}" opacity="0.5"/>' for value in values)
    return svg(bottom + 26, parts)
