// Replaces the worker behind Zensical's search dialog, which requires every word of a query and has no stemming.
// The messages are not a public interface of Zensical, so run the browser tests after an update.

import { type Hit, Ranking, type Section } from "./ranking.ts";
import { wordsOf } from "./words.ts";

const SETUP = 0;
const READY = 1;
const QUERY = 2;
const RESULT = 3;

type Message = { type: typeof SETUP; data: { items: Section[] } } | { type: typeof QUERY; data: { input: string } };

let sections: Section[] = [];
let ranking: Ranking | undefined;

/** The dialog marks these ranges, and starts the excerpt near the first. A `value` is the length to underline. */
function highlight(html: string, terms: Set<string>) {
  const words = wordsOf(html).filter((word) => terms.has(word.term));
  return { ranges: words.map(({ start, end }) => ({ start, end, value: end - start })) };
}

function item({ id, section, terms }: Hit) {
  const fields = ["title", "text"] as const;
  return { id, matches: fields.map((field) => ({ field, value: { highlight: highlight(section[field], terms) } })) };
}

function search(query: string): Hit[] {
  if (!query) return [];
  // Each page starts a worker, and without a web server it shares the page's thread. So only a query builds the index.
  ranking ??= new Ranking(sections);
  return ranking.search(query);
}

self.onmessage = ({ data: message }: MessageEvent<Message>) => {
  if (message.type === SETUP) {
    sections = message.data.items;
    self.postMessage({ type: READY });
  } else {
    const items = search(message.data.input).map(item);
    self.postMessage({ type: RESULT, data: { items, pagination: { total: items.length } } });
  }
};
