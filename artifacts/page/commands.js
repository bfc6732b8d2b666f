/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the commands of a page ready to paste. A page on disk knows where its
 * files are now, so its commands also work in a copy or a download. Each has a
 * button that copies it.
 */
"use strict";
(() => {
  if (window.ordealCommands) return; /* a served report gets this script twice */
  window.ordealCommands = true;
  const DONE_MS = 1500;
  const quote = word => /^[\w/.+@%=:,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

  const locate = () => {
    for (const e of document.querySelectorAll("[data-path]"))
      try {
        const path = decodeURIComponent(new URL(`./${e.dataset.path}`, location.href).pathname);
        e.textContent = quote(path.replace(/(?<=.)\/$/, ""));
        e.closest("dd")?.querySelector(".here")?.remove();
      } catch {
        /* The path is not UTF-8, so no text can name it. */
      }
  };
  if (location.protocol === "file:" && location.pathname.endsWith("/report.html"))
    addEventListener("DOMContentLoaded", locate);

  /* The newer clipboard API is refused to pages from plain HTTP. */
  addEventListener("click", ({ target }) => {
    if (!target.matches?.("button.copy")) return;
    getSelection().selectAllChildren(target.previousElementSibling);
    if (!document.execCommand("copy")) return;
    target.classList.add("done");
    setTimeout(() => target.classList.remove("done"), DONE_MS);
  });
})();
