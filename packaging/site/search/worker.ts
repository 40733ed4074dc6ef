// The worker behind the search dialog. Zensical's own one requires every word of a query, and has no stemming.
// The messages are not a public interface of Zensical, so run the browser tests after an update.

import { type Hit, Ranking, type Section } from "./ranking.ts";
import { type Word, wordsOf } from "./words.ts";

const SETUP = 0;
const READY = 1;
const QUERY = 2;
const RESULT = 3;
const PASSAGE_CHARACTERS = 100;

type Message = { type: typeof SETUP; data: { items: Section[] } } | { type: typeof QUERY; data: { input: string } };

let ranking = new Ranking([]);

/** The excerpt starts near the first mark, so this omits the words before the passage with the most terms. */
function fromBestPassage(words: Word[]): Word[] {
  const counts = words.map(({ start }) => {
    const passage = words.filter((word) => word.start >= start && word.start < start + PASSAGE_CHARACTERS);
    return new Set(passage.map((word) => word.term)).size;
  });
  return words.slice(counts.indexOf(Math.max(...counts)));
}

/** The words that the dialog marks in a field. The `value` of a range is the length to underline. */
function marks(field: string, words: Word[]) {
  const ranges = words.map(({ start, end }) => ({ start, end, value: end - start }));
  return { field, value: { highlight: { ranges } } };
}

function item({ id, section, terms }: Hit) {
  const matching = (html: string) => wordsOf(html).filter((word) => terms.has(word.term));
  const matches = [marks("title", matching(section.title)), marks("text", fromBestPassage(matching(section.text)))];
  return { id, matches };
}

self.onmessage = ({ data: message }: MessageEvent<Message>) => {
  if (message.type === SETUP) {
    ranking = new Ranking(message.data.items);
    self.postMessage({ type: READY });
  } else {
    const items = message.data.input ? ranking.search(message.data.input).map(item) : [];
    self.postMessage({ type: RESULT, data: { items, pagination: { total: items.length } } });
  }
};
