// Keeps the page's text current under a browser's translator.
//
// A translator replaces text nodes with its own. Yew still holds the originals, so its updates would
// not show, and inserting before one would throw. This logs what others do to an element's children,
// and reverts that just before the app changes them. The translator then translates the new text.
// Until a translator has acted, it only watches.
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
    for (const record of records.filter(({ type }) => type !== 'attributes')) {
      const parent = record.type === 'childList' ? record.target : parentOf(record.target);
      if (parent) logs.set(parent, [...(logs.get(parent) ?? []), record]);
    }
  };
  let isInstalled = false;
  const observer = new MutationObserver((records) => {
    if (!isInstalled && records.some(isByTranslator)) install();
    if (isInstalled) log(records);
  });

  /** Chrome's translator adds <font> elements, Edge's an attribute, and others put new text in place of old. */
  const isByTranslator = (/** @type {MutationRecord} */ { type, addedNodes, removedNodes }) =>
    type === 'attributes' ||
    [...addedNodes].some((node) => node.nodeName === 'FONT' || (node instanceof Text && removedNodes.length > 0));

  /**
   * Tells a child that someone else has added from the app's own.
   * @param {Node} parent
   * @param {Node | null} child
   */
  const isForeign = (parent, child) => {
    const has = (/** @type {NodeList} */ nodes) => [...nodes].some((node) => node === child);
    const first = logs.get(parent)?.find(({ addedNodes, removedNodes }) => has(addedNodes) || has(removedNodes));
    return first !== undefined && !has(first.removedNodes);
  };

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
   * @param {Node | null} child The child that the change refers to.
   * @param {() => T} change
   */
  const apply = (node, child, change) => {
    if (isTranslating) return change();
    log(observer.takeRecords());
    if (isForeign(node, child)) return change();
    const parent = node instanceof Text ? parentOf(node) : node;
    if (parent) revert(parent);
    const result = change();
    observer.takeRecords();
    return result;
  };

  function install() {
    isInstalled = true;
    Node.prototype.insertBefore = function (node, next) {
      if (node?.nodeName === 'FONT' && !isTranslating) {
        isTranslating = true;
        queueMicrotask(() => (isTranslating = false));
      }
      apply(this, next, () => insertBefore.call(this, node, next));
      return node;
    };
    Node.prototype.removeChild = function (node) {
      apply(this, node, () => removeChild.call(this, node));
      return node;
    };
    Object.defineProperty(Node.prototype, 'nodeValue', {
      set(text) {
        apply(this, null, () => nodeValue.set.call(this, text));
      },
    });
  }

  // Most translators mark the document before they touch its text.
  const root = document.documentElement;
  const { lang } = root;
  new MutationObserver(() => {
    if (!isInstalled && (root.lang !== lang || root.className.includes('translated'))) install();
  }).observe(root, { attributeFilter: ['lang', 'class'] });
  observer.observe(/** @type {HTMLElement} */ (document.getElementById('app')), {
    subtree: true,
    childList: true,
    characterDataOldValue: true,
    attributeFilter: ['_msttexthash'],
  });
}
