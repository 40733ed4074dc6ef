// Ranks the sections of the manual by BM25. A section need not contain every word, so a whole question works.

import MiniSearch from "minisearch";
import { queryTermsOf, significant, termsOf } from "./words.ts";

/** An item of Zensical's index. The title and the text are HTML. */
export interface Section {
  /** An absolute URL. */
  location: string;
  title: string;
  text: string;
  /** The names that lead to its page in the navigation. */
  path: string[];
}

export interface Hit {
  id: number;
  section: Section;
  score: number;
  /** The terms of the section that matched. */
  terms: Set<string>;
}

const MAX_HITS = 40;
const MAX_TERMS = 20;

/** A query with this prefix searches the book for contributors. Any other one searches the rest. */
const INTERNALS = /^\s*internals:/i;

function isForContributors({ path }: Section): boolean {
  return path[0] === "For contributors";
}

/** Pages on the past of the product count less. */
function weightOf({ location }: Section): number {
  return /\/(CHANGELOG|upgrade-notes)\.html|\/javadoc\/legal\//.test(location) ? 0.25 : 1;
}

function pairsOf(terms: string[]): string[] {
  return terms.slice(1).map((term, i) => `${terms[i]} ${term}`);
}

/** Halves the scores of all but the best section of each page, so that one page does not fill the list. */
function spread(hits: Hit[]): Hit[] {
  const byScore = (a: Hit, b: Hit) => b.score - a.score;
  const pages = new Set<string>();
  for (const hit of hits.sort(byScore)) {
    const page = hit.section.location.replace(/#.*/, "");
    if (pages.has(page)) hit.score /= 2;
    pages.add(page);
  }
  return hits.sort(byScore);
}

/** The index of one book. */
class Book {
  private readonly index = new MiniSearch({ fields: ["title", "page", "text"], tokenize: termsOf });

  constructor(
    private readonly sections: Section[],
    forContributors: boolean,
  ) {
    const documents = sections.map(({ title, text, path }, id) => ({ id, title, text, page: path.at(-1) }));
    this.index.addAll(documents.filter(({ id }) => isForContributors(sections[id]) === forContributors));
  }

  search(query: string): Hit[] {
    const terms = queryTermsOf(query).slice(0, MAX_TERMS);
    const isUnknown = (term: string) => this.index.search(term, { tokenize: () => [term] }).length === 0;
    const pairs = new Set(pairsOf(terms));
    const hits = this.index
      .search(query, {
        tokenize: () => terms,
        // The reader may still be typing the last word.
        prefix: (term, i) => i === terms.length - 1 && isUnknown(term),
        fuzzy: (term) => term.length > 4 && isUnknown(term) && 0.2,
        boost: { title: 2, page: 1.5 },
        // Long sections often have the table with the answer, so length counts less than by default.
        bm25: { k: 1.2, b: 0.4, d: 0.5 },
        boostDocument: (id) => weightOf(this.sections[id]),
      })
      .slice(0, MAX_HITS)
      .map(({ id, score, terms: matched, queryTerms }) => {
        const section = this.sections[id];
        // Words that are adjacent in the query and in the section count more, as in a pasted error message.
        const adjacent = new Set(pairsOf(significant(termsOf(`${section.title} ${section.text}`))));
        const shared = [...pairs].filter((pair) => adjacent.has(pair)).length;
        // The number of matching terms is a factor, so that one common word in a title does not beat a full match.
        return { id, section, terms: new Set(matched), score: score * (1 + shared) * queryTerms.length };
      });
    return spread(hits);
  }
}

export class Ranking {
  // Each page starts a worker, and without a web server it shares the page's thread. So only a query builds an index.
  private readonly books = new Map<boolean, Book>();

  constructor(private readonly sections: Section[]) {}

  search(query: string): Hit[] {
    const forContributors = INTERNALS.test(query);
    const book = this.books.get(forContributors) ?? new Book(this.sections, forContributors);
    this.books.set(forContributors, book);
    return book.search(query.replace(INTERNALS, ""));
  }
}
