// Browsers do not run modules on a page that was opened as a file. This is a classic script, so it
// still runs, and can tell the reader to use a web server.

if (location.protocol === "file:") {
  const warning = document.createElement("p");
  warning.role = "alert";
  warning.className = "unserved";
  warning.textContent = document.body.dataset.site;
  document.body.append(warning);
}
