// A browser runs no module of a page that was opened as a file. This is no module, so it can say so.

if (location.protocol === "file:") document.body.append(Object.assign(document.createElement("p"), { role: "alert", className: "unserved", textContent: document.body.dataset.site }));
