// Makes one DOM tree equal to another, and keeps the nodes that both have. That preserves the focus, the scroll
// position and open details.

/**
 * Changes target to look like source, whose nodes it may take. Forms belong to the user, and stay as they are.
 * @param {Element} target
 * @param {Element} source
 * @returns {void}
 */
export function patch(target, source) {
  if (target instanceof HTMLFormElement) {
    return;
  }
  for (const name of new Set([...target.getAttributeNames(), ...source.getAttributeNames()])) {
    const value = source.getAttribute(name);
    if (name === "open" || value === target.getAttribute(name)) {
      continue;
    }
    if (value === null) {
      target.removeAttribute(name);
    } else {
      target.setAttribute(name, value);
    }
  }
  const unused = Map.groupBy(target.childNodes, identity);
  const children = [...source.childNodes].map((node) => update(unused.get(identity(node))?.shift(), node));
  for (const node of [...unused.values()].flat()) {
    node.remove();
  }
  children.forEach((node, i) => {
    const present = target.childNodes.item(i);
    if (present !== node) {
      target.insertBefore(node, present);
    }
  });
}

/**
 * Siblings with the same identity are paired in order.
 * @param {ChildNode} node
 * @returns {string}
 */
function identity(node) {
  return node instanceof Element ? `${node.nodeName} ${node.id} ${node.getAttribute("data-key")}` : node.nodeName;
}

/**
 * @param {ChildNode | undefined} old
 * @param {ChildNode} node
 * @returns {ChildNode} old in the state of node, or node if it is new
 */
function update(old, node) {
  if (old instanceof Element && node instanceof Element) {
    patch(old, node);
  } else if (old && old.nodeValue !== node.nodeValue) {
    old.nodeValue = node.nodeValue;
  }
  return old ?? node;
}
