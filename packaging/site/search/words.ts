// Splits the HTML of a section, or a query, into the terms of the index.

import { stemmer } from "stemmer";

export interface Word {
  /** The stem in lower case. */
  term: string;
  start: number;
  end: number;
}

const TOKEN = /<[^>]*>|&\w+;|([Cc]\+\+|[\p{L}\p{N}]+(?:\.\p{N}+)*)/gu;
const stems = new Map<string, string>();

function stem(word: string): string {
  const term = stems.get(word) ?? stemmer(word.toLowerCase());
  stems.set(word, term);
  return term;
}

/** The words outside of tags and entities. A number with dots, such as a version, is one word. */
export function wordsOf(html: string): Word[] {
  return [...html.matchAll(TOKEN)].flatMap(({ 1: word, index }) =>
    word ? [{ term: stem(word), start: index, end: index + word.length }] : [],
  );
}

export function termsOf(html: string): string[] {
  return wordsOf(html).map((word) => word.term);
}

/** Words of questions that do not name a topic. Common lists also drop "get", "up" and "no", which matter here. */
const STOP_WORDS = new Set(
  termsOf(`a an the i me my we our you your it this that there is are was be do does did can could should would will
    have has how what when where which who why to of in on at for from with and or if need want happen`),
);

/** The terms without stop words, unless nothing else is left. */
export function significant(terms: string[]): string[] {
  const left = terms.filter((term) => !STOP_WORDS.has(term));
  return left.length > 0 ? left : terms;
}

/** A query is plain text. Its verbs of two words, such as "back up", also stand for the nouns that name the topics. */
export function queryTermsOf(query: string): string[] {
  const text = query.replace(/[<&]/g, " ").replace(/\b(back up|fail over|roll back|log in|time out)\b/gi, (verb) => {
    return `${verb} ${verb.replace(" ", "")}`;
  });
  return significant(termsOf(text));
}
