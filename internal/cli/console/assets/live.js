// Keeps a page current by fetching it again, and searches while the user types. The server renders all markup.

import { patch } from "./patch.js";

/** The delay between refreshes while the server still reads data, in milliseconds. */
const loadingDelay = 250;

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
function element(id) {
  const found = document.getElementById(id);
  if (!found) {
    throw new Error(`the page has no element #${id}`);
  }
  return found;
}

const view = element("view");
const pause = element("pause");

/** @type {XMLHttpRequest | undefined} */
let pending;
/** @type {number | undefined} */
let timer;

/** @returns {boolean} whether a refresh would be wasted, or would disturb the user */
function isHeld() {
  return document.hidden || pause.ariaPressed === "true" || getSelection()?.isCollapsed === false;
}

/** @returns {void} */
function schedule() {
  const delay = view.getAttribute("data-loading") === "true" ? loadingDelay : 1000 * Number(view.getAttribute("data-refresh"));
  clearTimeout(timer);
  timer = setTimeout(() => (isHeld() ? schedule() : refresh()), delay);
}

/**
 * Fetches the page, in place of any earlier request. Unlike fetch, XMLHttpRequest parses the response itself, so no
 * script needs the right to turn text into markup.
 * @returns {void}
 */
function refresh() {
  clearTimeout(timer);
  const [earlier, request] = [pending, new XMLHttpRequest()];
  pending = request;
  earlier?.abort();
  request.open("GET", location.href);
  request.setRequestHeader("Aether-Refresh", "true");
  request.responseType = "document";
  request.addEventListener("loadend", () => {
    if (request === pending) {
      show(request.responseXML?.getElementById("view"));
      schedule();
    }
  });
  request.send();
}

/**
 * @param {Element | null | undefined} next the new content, if the console has answered
 * @returns {void}
 */
function show(next) {
  if (!next) {
    element("offline").textContent ||=
      'This page is out of date, because "aetherctl console" does not answer. If it has stopped, start it again and open the new address.';
    return;
  }
  const focused = document.activeElement;
  patch(view, next);
  if (focused !== document.activeElement && (focused instanceof HTMLElement || focused instanceof SVGElement)) {
    focused.focus({ preventScroll: true }); // moving a row removes its focus
  }
}

/**
 * @param {HTMLFormElement} form
 * @returns {void}
 */
function search(form) {
  const url = new URL(form.action);
  for (const [name, value] of new FormData(form)) {
    if (typeof value === "string" && value !== "") {
      url.searchParams.set(name, value);
    }
  }
  history.replaceState(null, "", url);
  refresh();
}

for (const form of document.querySelectorAll("form")) {
  if (form.hasAttribute("data-instant")) {
    form.addEventListener("input", () => search(form));
  }
}

pause.addEventListener("click", () => {
  pause.ariaPressed = String(pause.ariaPressed !== "true");
});

document.addEventListener("keydown", (event) => {
  const field = document.querySelector('[aria-keyshortcuts="/"]');
  const isTyping = event.target instanceof Element && event.target.matches("input, textarea, select");
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && !isTyping && field instanceof HTMLInputElement) {
    event.preventDefault();
    field.focus();
    field.select();
  }
});

schedule();
