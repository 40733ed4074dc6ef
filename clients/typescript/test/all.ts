// All tests run in one process, so they share their servers.
import "./buckets.js";
import "./proxies.js";
import "./routes.js";
import "./turns.js";
import "./tables.js";
import "./resends.js";
import "./keys.js";
import "./adds.js";
import "./coordination.js";
import "./copies.js";
import "./options.js";
import "./keyspaces.js";
import "./queries.js";
import "./readme.js";
import "./package.js";
import "./outages.js";
import "./streams.js";
