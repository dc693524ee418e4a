// This module updates the last station on the map. It shows the status of the cluster if one is
// running, and otherwise the command that starts one.

import { $ } from "./page.js";
import { poll } from "./live-ask.js";

const line = $("#cluster");
const command = line.firstChild;

poll({}, view => line.replaceChildren(view ? line.dataset.yours + view.sentence.lead : command));
