// @ts-check
// Copies a response to stdout. Arguments: URL, host, value of the Connection header.
import { get } from "node:http";
import { pipeline } from "node:stream/promises";

/**
 * @param {string} url
 * @param {string} host
 * @param {string} connection
 * @returns {void}
 */
function download(url, host, connection) {
  get(url, { headers: { host, connection } }, (response) => pipeline(response, process.stdout));
}

download(process.argv[2], process.argv[3], process.argv[4]);
