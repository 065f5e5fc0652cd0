// Keeps the page's text current under a browser's translator.
//
// A translator replaces text nodes with its own. Yew still holds the originals, so its updates would
// not show, and inserting before one would throw. This logs what others do to an element's children,
// and reverts that just before the app changes them. The translator then translates the new text.
{
  const { insertBefore, removeChild } = Node.prototype;
  const nodeValue = /** @type {Required<PropertyDescriptor>} */ (
    Object.getOwnPropertyDescriptor(Node.prototype, 'nodeValue')
  );
  /**
   * The changes that others have made to each element's children, oldest first.
   * @type {WeakMap<Node, MutationRecord[]>}
   */
  const logs = new WeakMap();
  /**
   * The element that each node was taken from.
   * @type {WeakMap<Node, Node>}
   */
  const homes = new WeakMap();
  const parentOf = (/** @type {Node} */ node) => homes.get(node) ?? node.parentNode;
  // A browser's translator has its own copy of these methods. One that is a script of the page uses ours,
  // and is known by its <font> elements.
  let isTranslating = false;

  const log = (/** @type {MutationRecord[]} */ records) => {
    for (const { removedNodes, target } of records) {
      for (const node of removedNodes) if (!homes.has(node)) homes.set(node, target);
    }
    for (const record of records) {
      const parent = record.type === 'childList' ? record.target : parentOf(record.target);
      if (parent) logs.set(parent, [...(logs.get(parent) ?? []), record]);
    }
  };
  const observer = new MutationObserver(log);

  const revert = (/** @type {Node} */ parent) => {
    for (const { type, target, oldValue, addedNodes, removedNodes, nextSibling } of logs.get(parent)?.reverse() ?? []) {
      if (type === 'characterData') nodeValue.set.call(target, oldValue);
      for (const node of addedNodes) if (node.parentNode === parent) removeChild.call(parent, node);
      for (const node of removedNodes) {
        insertBefore.call(parent, node, nextSibling?.parentNode === parent ? nextSibling : null);
        homes.delete(node);
      }
    }
    logs.delete(parent);
  };

  /**
   * Makes one of the app's changes, to children that are as the app left them.
   * @template T
   * @param {Node} node The element whose children change, or the text node that does.
   * @param {() => T} change
   */
  const apply = (node, change) => {
    if (isTranslating) return change();
    log(observer.takeRecords());
    const parent = node instanceof Text ? parentOf(node) : node;
    if (parent) revert(parent);
    const result = change();
    observer.takeRecords();
    return result;
  };

  Node.prototype.insertBefore = function (node, next) {
    if (node?.nodeName === 'FONT' && !isTranslating) {
      isTranslating = true;
      queueMicrotask(() => (isTranslating = false));
    }
    apply(this, () => insertBefore.call(this, node, next));
    return node;
  };
  Node.prototype.removeChild = function (node) {
    apply(this, () => removeChild.call(this, node));
    return node;
  };
  Object.defineProperty(Node.prototype, 'nodeValue', {
    set(text) {
      apply(this, () => nodeValue.set.call(this, text));
    },
  });
  observer.observe(/** @type {HTMLElement} */ (document.getElementById('app')), {
    subtree: true,
    childList: true,
    characterDataOldValue: true,
  });
}
