// Measures the parts of every picture and chart on a page, so that two browsers can be compared.

/** How far a shape and a text may be from Chromium's, in pixels. Each browser shapes text in its own way. */
const TOLERANCE = { shape: 3, text: 6 };

/** Runs in the page. Returns the edges of each shape and the middle of each text, relative to its picture. */
export function measure() {
  const pictures =
    '.ownership-stage, .thumbnail-area, .history-chart, .baselines, .chart:not(.placement) svg, .mechanism';
  const boxOf = (element) => {
    if (!element.ownerSVGElement) return element.getBoundingClientRect();
    // Firefox includes a shape's stroke in its client rectangle, and the others do not.
    const { x, y, width, height } = element.getBBox();
    // WebKit's matrices leave out a CSS transform around the drawing, so that is taken from the drawing's box.
    const svg = element.ownerSVGElement;
    const { a, b, c, d, e, f } = svg.getScreenCTM().inverse().multiply(element.getScreenCTM());
    const [box, view] = [svg.getBoundingClientRect(), svg.viewBox.baseVal];
    const place = (x, y) => [
      box.left + ((a * x + c * y + e) * box.width) / (view?.width || svg.clientWidth),
      box.top + ((b * x + d * y + f) * box.height) / (view?.height || svg.clientHeight),
    ];
    const [[left, top], [right, bottom]] = [place(x, y), place(x + width, y + height)];
    return { left, top, right, bottom };
  };
  const isShown = (element) => (element.ownerSVGElement ?? element).getBoundingClientRect().height > 0;
  // Sentences may wrap at other words.
  const isPart = (element) =>
    isShown(element) &&
    // Firefox gives an empty rectangle no position.
    element.width?.baseVal?.value !== 0 &&
    !element.closest('figcaption, p, .strip, .narration, .chart-legend, .hidden') &&
    (element.ownerSVGElement
      ? element.matches('path, rect, circle, line, polyline, text:not(:empty)')
      : element.matches('svg') || getComputedStyle(element).display !== 'inline');
  return [...document.getElementById('app').querySelectorAll(pictures)].filter(isShown).flatMap((picture) => {
    const origin = picture.getBoundingClientRect();
    const title = picture.closest('[aria-label]:not(svg)')?.getAttribute('aria-label');
    return [picture, ...picture.querySelectorAll('*')].filter(isPart).map((part) => {
      const { left, top, right, bottom } = boxOf(part);
      const [x, y] = [(left + right) / 2 - origin.left, (top + bottom) / 2 - origin.top];
      const isText =
        part.matches('text') ||
        (!part.closest('svg') && !part.matches('.history-bar, .history-bar *') && part.textContent !== '');
      return {
        name: `${title}: ${part.localName}.${part.getAttribute('class') ?? ''}`,
        kind: isText ? 'text' : 'shape',
        edges: (isText ? [x, y] : [left - origin.left, top - origin.top, right - origin.left, bottom - origin.top]).map(
          Math.round,
        ),
      };
    });
  });
}

/** Describes the first few parts that are not where they are `expected`. */
export function differences(actual, expected) {
  const found = [];
  for (let index = 0; index < Math.max(actual.length, expected.length); index += 1) {
    const [part, model] = [actual[index], expected[index]];
    const isSame =
      part?.name === model?.name &&
      part.edges.every((edge, side) => Math.abs(edge - model.edges[side]) <= TOLERANCE[part.kind]);
    if (!isSame) found.push(`${part?.name} at ${part?.edges}, but expected ${model?.name} at ${model?.edges}`);
  }
  return found.slice(0, 5);
}
