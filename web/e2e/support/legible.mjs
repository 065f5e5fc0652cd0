// Finds text that is clipped, or printed over other text.

import { expect } from './test.mjs';

/** Laptops, a phone, and the laptops at 200% zoom. */
export const WINDOWS = [
  [1366, 650],
  [1280, 600],
  [1440, 900],
  [390, 844],
  [683, 325],
  [640, 300],
  [720, 450],
].map(([width, height]) => ({ width, height }));

/** Runs in the page. Text that can be scrolled to, or that ends in an ellipsis, is not clipped. */
export async function illegible() {
  // The picture follows a new size a frame later.
  for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
  const meet = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const isSolid = (box) => box.right - box.left > 1.5 && box.bottom - box.top > 1.5;
  const problems = [];
  const lines = [];
  const walker = document.createTreeWalker(document.getElementById('app'), NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (walker.nextNode()) {
    const { data, parentElement: element } = walker.currentNode;
    if (
      !data.trim() ||
      !element.checkVisibility({ opacityProperty: true, visibilityProperty: true, contentVisibilityAuto: true })
    )
      continue;
    // Slanted names have boxes much larger than themselves.
    if (element.closest('.hidden, .skip, textarea, [data-layer=keys]')) continue;
    // These float above the page on an opaque background.
    const layer = element.closest(
      '.chart-tip, .scrubber-note, dialog, thead, .node-actions, .node-list th:last-child, .cluster:not(.simple) .summary-text, .cards, .envelope, .o-pill, .o-hop, [data-layer=tally]',
    );
    const { a: along = 1, b: across = 0 } = element.getScreenCTM?.() ?? {};
    const isUpright = Math.abs(across) > Math.abs(along) || getComputedStyle(element).writingMode !== 'horizontal-tb';
    range.selectNodeContents(walker.currentNode);
    for (const { left, right, top, bottom } of range.getClientRects()) {
      // A line's box includes the space above and below its letters.
      const margin = Number.parseFloat(getComputedStyle(element).fontSize) * 0.2;
      let box = isUpright
        ? { left: left + margin, right: right - margin, top, bottom }
        : { left, right, top: top + margin, bottom: bottom - margin };
      for (let outer = element; outer && isSolid(box); outer = outer.parentElement) {
        const style = getComputedStyle(outer);
        const isPage = outer === document.documentElement;
        if (
          style.display === 'contents' ||
          (style.overflow === 'visible' &&
            style.contentVisibility === 'visible' &&
            !isPage &&
            !outer.matches('.button'))
        )
          continue;
        const seen = meet(box, outer.getBoundingClientRect());
        const isCutX =
          seen.right - seen.left < box.right - box.left - 1.5 &&
          style.overflowX !== 'auto' &&
          style.textOverflow !== 'ellipsis';
        const isCutY =
          seen.bottom - seen.top < box.bottom - box.top - 1.5 &&
          style.overflowY !== 'auto' &&
          style.webkitLineClamp === 'none' &&
          !isPage;
        if (isCutX || isCutY) problems.push(`"${data}" is clipped`);
        if (!isPage) box = seen;
      }
      if (isSolid(box)) lines.push({ node: walker.currentNode, data, box, layer });
    }
  }
  lines.forEach((line, index) => {
    for (const other of lines.slice(index + 1)) {
      // A line that ends in an ellipsis has two boxes.
      if (line.node !== other.node && line.layer === other.layer && isSolid(meet(line.box, other.box)))
        problems.push(`"${line.data}" overprints "${other.data}"`);
    }
  });
  return problems;
}

/** Runs in the page. Finds words that a card breaks, and text in the picture that a card covers. */
export function cardProblems() {
  const problems = [];
  const range = document.createRange();
  const isShown = (element) => element.checkVisibility({ opacityProperty: true, visibilityProperty: true });
  const names = [...document.querySelectorAll('#app .ownership-surface text')].filter(isShown);
  for (const card of [...document.querySelectorAll('#app [data-card]')].filter(isShown)) {
    const walker = document.createTreeWalker(card, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      for (const { 0: word, index } of walker.currentNode.data.matchAll(/[^\s-]+/g)) {
        range.setStart(walker.currentNode, index);
        range.setEnd(walker.currentNode, index + word.length);
        if (new Set([...range.getClientRects()].map((it) => Math.round(it.top))).size > 1)
          problems.push(`"${word}" is broken`);
      }
    }
    const box = card.getBoundingClientRect();
    for (const name of names) {
      const { left, right, top, bottom } = name.getBoundingClientRect();
      const width = Math.min(right, box.right) - Math.max(left, box.left);
      const height = Math.min(bottom, box.bottom) - Math.max(top, box.top);
      if (width > 2 && height > 4) problems.push(`the card of ${card.dataset.card} covers "${name.textContent}"`);
    }
  }
  return problems;
}

/**
 * Runs in the page. Finds what keeps a lesson from fitting its window: a page that scrolls, or a part that is not
 * wholly in view. Only the panes for long text may scroll.
 */
export function outOfView() {
  const { scrollWidth, scrollHeight } = document.documentElement;
  const problems = [];
  if (scrollWidth > innerWidth || scrollHeight > innerHeight || scrollY > 0)
    problems.push(`the page is ${scrollWidth} by ${scrollHeight} px, and scrolled by ${scrollY}`);
  const parts = [
    '.guide-text:not(.explanation) > *',
    ':is(.guide, .membership, .key-form, .picture-switch, .narration, .strip-buttons) :is(button, input)',
    '.ownership-surface, .mechanism, .side-by-side, .narration p, .key-result, .verdict',
  ];
  for (const part of document.querySelectorAll(`#app :is(${parts.join()})`)) {
    if (!part.checkVisibility({ visibilityProperty: true })) continue;
    const box = part.getBoundingClientRect();
    const pane = part.parentElement.closest('.guide-text, .guide, .narration')?.getBoundingClientRect();
    const [top, bottom] = [Math.max(0, pane?.top ?? 0), Math.min(innerHeight, pane?.bottom ?? innerHeight)];
    if (box.height > 0 && (box.top < top - 1 || box.bottom > bottom + 1 || box.left < -1 || box.right > innerWidth + 1))
      problems.push(`"${part.textContent.slice(0, 40) || part.className}" is out of view`);
  }
  return problems;
}

/** Fails unless all text is legible once the page has rendered. */
export function expectLegible(page, context = '') {
  return expect
    .poll(async () => [...(await page.evaluate(illegible)), ...(await page.evaluate(cardProblems))], {
      message: `${context} at ${JSON.stringify(page.viewportSize())}`,
      timeout: 10_000,
    })
    .toEqual([]);
}

/** Runs in the page. Returns the size on the screen of each piece of text, to a tenth of a pixel. */
export function fontSizes() {
  const hasText = (element) => [...element.childNodes].some((node) => node instanceof Text && node.data.trim());
  return [...document.querySelectorAll('#app *')]
    .filter((element) => hasText(element) && element.checkVisibility())
    .map((element) => {
      const scale = element.ownerSVGElement?.getScreenCTM().a ?? 1;
      return Math.round(Number.parseFloat(getComputedStyle(element).fontSize) * scale * 10) / 10;
    })
    .filter((size) => size > 0);
}
