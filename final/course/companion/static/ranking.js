// This module decides which entries of the search index (see search.go) match a query best.
// MiniSearch scores the entries. The code here tells it what a word is, in English and in Chinese,
// and combines the scores of the entries that belong to the same page.
//
// A page is a lesson or a walk (a guided reading of the code), and has one entry as a whole and
// others for its parts. A match is an entry that matches the query. A term is a word in the form in
// which it is indexed, such as "elect" for "elections".

import MiniSearch from "./vendor/minisearch.js";

const fieldWeights = { title: 2, package: 1.5, text: 1 };
const kindWeights = {
  page: 1.5,
  question: 1,
  section: 1,
  answer: 2,
  term: 1,
  lab: 1,
  name: 1,
  function: 0.5,
};

// These are the parameters of BM25, the scoring formula. A higher k lets repetitions count for
// more, b is the penalty for a long text, and d is a bonus for any match at all. Compared with
// MiniSearch's defaults, these values favor a text that repeats a word over one that mentions it
// only once.
const bm25 = { k: 2, b: 0.5, d: 0 };

// A page's score is the sum of its matches' scores, best first, and each match has this fraction of
// the weight of the one before. A page that keeps returning to a subject therefore wins, but a page
// does not win just by being long.
const decay = 0.8;

// These words turn a subject into a question, but say nothing about the subject.
const englishFiller = /\b(an?|the|is|are|do|does|how|what|why|works?|of|to|in|and|vs|i|my)\b/gi;
const chineseFiller = /如何|怎[么麼样樣][办辦]?|[为為是]?什[么麼]是?|[的了吗嗎呢和与與]/g;

// This matches a run of Chinese characters, a section number such as 6.2.1c, or a word.
const token = /\p{sc=Han}+|\d+(\.\d+)+[a-z]?|[a-zA-Z\d]+/gu;
const isChinese = text => /\p{sc=Han}/u.test(text);

// tokenize splits text into the terms that are indexed and searched for. The function termOf turns
// an English word into a term.
function tokenize(text, termOf) {
  const tokens = text.replace(englishFiller, " ").replace(chineseFiller, " ").match(token) ?? [];
  return tokens.flatMap(found =>
    isChinese(found) ? chineseTerms(found) : partsOf(found).map(termOf),
  );
}

// chineseTerms returns each character and each pair of adjacent characters. Chinese has no spaces
// between its words, but most of them are one or two characters long.
function chineseTerms(run) {
  const characters = [...run];
  const pairs = characters.slice(1).map((second, i) => characters[i] + second);
  return [...characters, ...pairs];
}

// partsOf returns a list that holds the word and, if the word is in camel case, its parts. For
// example, ReadIndex gives ReadIndex, Read and Index.
function partsOf(word) {
  const parts = word.split(/(?<=[a-z])(?=[A-Z])/);
  return parts.length > 1 ? [word, ...parts] : parts;
}

// stem removes common endings, so that "elected" and "elections" both become "elect".
function stem(word) {
  const singular = word.toLowerCase().replace(/(?<=..[^s])s$/, "");
  return singular.replace(/(?<=...)(ion|ing|i?ed|i?e|y)$/, "");
}

// buildIndex indexes the entries in small batches, so that the reader can type in the meantime.
export async function buildIndex(entries) {
  const index = new MiniSearch({
    fields: Object.keys(fieldWeights),
    storeFields: ["entry"],
    tokenize: text => tokenize(text, stem),
    // MiniSearch scans the branches of its tree of terms one by one, which is slow with thousands
    // of different characters. Encoding them as ASCII leaves few branches at each level.
    processTerm: encodeURI,
    searchOptions: { tokenize: term => [term] }, // The function search splits the query itself.
  });
  const documents = entries.map((entry, id) => ({ ...entry, id, entry }));
  await index.addAllAsync(documents, { chunkSize: 50 });
  return index;
}

// nearWords returns all the words that one typing mistake can turn into the given one.
function nearWords(word) {
  return [...word, ""].flatMap((letter, i) => {
    const [before, after] = [word.slice(0, i), word.slice(i + 1)];
    const withLetter = other => [before + other + after, before + other + letter + after];
    const swapped = before + after.slice(0, 1) + letter + after.slice(1);
    return [before + after, swapped, ...[..."abcdefghijklmnopqrstuvwxyz"].flatMap(withLetter)];
  });
}

// correct returns the term to search for in place of a word. If the index has the word's stem, that
// is the term. Otherwise the word is unfinished or misspelled, and correct returns the most common
// indexed term that the reader may have meant. If nothing is similar, it returns the stem.
function correct(index, word) {
  const term = stem(word);

  // Almost any very short word is one mistake away from some other word.
  const nearTerms = new Set(word.length > 3 ? nearWords(word.toLowerCase()).map(stem) : []);
  const attempts = [
    { queries: [term] },
    { queries: [{ queries: [term], prefix: true }, ...nearTerms] },
    { queries: [term], fuzzy: 0.24 }, // This fraction of the letters may be wrong.
  ];
  for (const attempt of attempts) {
    const candidates = index.search(attempt).flatMap(match => match.terms);
    const groups = [...Map.groupBy(candidates, String).values()];
    const [largest] = groups.sort((a, b) => b.length - a.length);
    if (largest) return largest[0];
  }
  return term;
}

// resultOf returns the key by which matches are grouped into one search result. All parts of a
// lesson or walk share the URL of its page. Any other entry is its own key.
function resultOf(entry) {
  const isPartOfPage = ["page", "question", "section"].includes(entry.kind);
  return isPartOfPage ? entry.url.split("#")[0] : entry;
}

// representative chooses which of a page's matches to show, given the matches with the best one
// first. It prefers the entry for the page as a whole, unless the best match has more of the search
// terms.
function representative(matches) {
  const [best] = matches;
  const top = matches.find(match => match.entry.kind === "page");
  return top?.terms.length >= best.terms.length ? top : best;
}

// namesFunction reports whether a query is the name of the entry's function, with or without its
// receiver. A plain word such as "compact" does not count, because it is more likely to be a topic.
function namesFunction(query, { kind, title }) {
  const name = query.trim();
  const looksLikeCode = /[a-z][A-Z]|\./.test(name);
  return kind === "function" && looksLikeCode && `.${title}`.endsWith(`.${name}`);
}

// search returns the terms that it looked for, and the matching entries with the best one first.
// A lesson or a walk appears only once. A function of etcd that the query names always comes first.
export function search(index, query) {
  const terms = tokenize(query, word => correct(index, word));
  const matches = index.search(
    { queries: terms },
    {
      bm25,
      boost: fieldWeights,
      boostDocument: (_id, _term, { entry }) => kindWeights[entry.kind],
    },
  );

  const results = [...Map.groupBy(matches, match => resultOf(match.entry)).values()].map(group => ({
    entry: representative(group).entry,
    score: group.reduce((sum, match, i) => sum + match.score * decay ** i, 0),
    isNamed: namesFunction(query, group[0].entry),
  }));
  results.sort((a, b) => Number(b.isNamed) - Number(a.isNamed) || b.score - a.score);
  return { terms, entries: results.map(result => result.entry) };
}
