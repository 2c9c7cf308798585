// Selects the light or the dark theme. The script blocks rendering, so that a page never flashes in the other one.

{
  const system = matchMedia("(prefers-color-scheme: dark)");

  /** @returns {boolean} */
  const isDark = () => (localStorage.getItem("theme") ?? (system.matches ? "dark" : "light")) === "dark";

  /** @returns {void} */
  const apply = () => {
    document.documentElement.setAttribute("data-theme", isDark() ? "dark" : "light");
    document.getElementById("theme")?.setAttribute("aria-pressed", String(isDark()));
  };

  apply();
  system.addEventListener("change", apply);
  addEventListener("DOMContentLoaded", () => {
    apply();
    document.getElementById("theme")?.addEventListener("click", () => {
      localStorage.setItem("theme", isDark() ? "light" : "dark");
      apply();
    });
  });
}
