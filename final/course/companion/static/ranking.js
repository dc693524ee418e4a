// This module decides which entries of the search index (see search.go) match a query best.
// MiniSearch scores the entries. The code here tells it what a word is, in English and in Chinese,
// and combines the scores of the entries that belong to the same page.
//
// A page is a lesson, a path or a walk (a guided reading of the code), and has one entry as a whole
// and others for its parts. A match is an entry that matches the query. A term is a word in the form
// in which it is indexed, such as "elect" for "elections".

import {
  fileAndLine,
  findFiles,
  findMessages,
  findNames,
  findSections,
  sectionNumber,
} from "./references.js";
import MiniSearch from "./vendor/minisearch.js";

const fieldWeights = { title: 2, package: 1.5, text: 1 };
const kindWeights = {
  page: 1.5,
  question: 1,
  section: 1,
  answer: 2,
  term: 1,
  lab: 1,
  name: 0.6,
  note: 0.7,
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

// The score of a page is multiplied by this if its title or its keywords contain the whole query,
// unless that is a single term.
const phraseWeight = 3;

// A query is a quotation if it has at least minLength characters, and at most maxEntries entries
// contain it exactly. The weight puts those entries before all others.
const quotation = { minLength: 7, maxEntries: 3, weight: 1000 };

// Only this many matches are considered, because a common character matches thousands of entries.
const maxMatches = 300;

// These words turn a subject into a question, but say nothing about the subject.
const englishFiller = /\b(an?|the|is|are|do|does|how|what|why|works?|of|to|in|and|vs|i|my)\b/gi;
const chineseFiller =
  /原理|作用|[区區][别別]|分析|源[码碼]|[详詳]解|如何|怎[么麼样樣]+[办辦]?|[为為是有]?什[么麼](是|[时時]候)?|[的了吗嗎呢和与與]/g;

// This matches a run of Chinese characters, a section number such as 6.2.1c, or a word.
const token = /\p{sc=Han}+|\d+(\.\d+)+[a-z]?|[a-zA-Z\d]+/gu;
const isChinese = text => /\p{sc=Han}/u.test(text);

// split splits text into English terms and runs of Chinese characters. The function termOf turns an
// English word into a term.
function split(text, termOf) {
  const tokens = text.replace(englishFiller, " ").replace(chineseFiller, " ").match(token) ?? [];
  return tokens.flatMap(found => (isChinese(found) ? found : partsOf(found).map(termOf)));
}

// expand replaces a run of Chinese with each character and each pair of adjacent characters. Chinese
// has no spaces between its words, but most of them are one or two characters long.
function expand(run) {
  if (!isChinese(run)) return [run];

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

// stem removes common endings, so that "elected" and "elections" both become "elect". It keeps
// "ready" apart from "read".
function stem(word) {
  const singular = word.toLowerCase().replace(/(?<=..[^s])s$/, "");
  return singular.replace(/(?<=...)(ion|ing|i?ed|i?e|(?<!read)y)$/, "");
}

// squeeze ignores case, spaces, and the punctuation that the function search changes in a query.
const squeeze = text =>
  text.normalize("NFKC").toLowerCase().replaceAll(" ", "").replaceAll("。", ".");

const fullTitle = ({ title, keywords = "" }) => `${title} ${keywords}`;

// buildIndex indexes the entries in small batches, so that the reader can type in the meantime.
export async function buildIndex(entries) {
  const index = new MiniSearch({
    fields: Object.keys(fieldWeights),
    storeFields: ["entry"],
    tokenize: text => split(text, stem).flatMap(expand),
    // MiniSearch scans the branches of its tree of terms one by one, which is slow with thousands
    // of different characters. Encoding them as ASCII leaves few branches at each level.
    processTerm: encodeURI,
    searchOptions: { tokenize: term => [term] }, // The function findText splits the query itself.
  });
  const documents = entries.map((entry, id) => ({ ...entry, title: fullTitle(entry), id, entry }));
  await index.addAllAsync(documents, { chunkSize: 50 });
  const wordings = documents.map(({ title, text = "" }) => squeeze(`${title}\n${text}`));
  return { index, entries, wordings };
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
  if (/^\d/.test(word)) return term; // A similar number means something else.

  // Almost any very short word is one mistake away from some other word, and a long one has
  // too many variants to try.
  const hasNearWords = word.length > 3 && word.length < 13;
  const nearTerms = new Set(hasNearWords ? nearWords(word.toLowerCase()).map(stem) : []);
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
// page share its URL, and a declaration shares its file and its title with the notes on it.
function resultOf({ kind, url, file, title }) {
  const isPartOfPage = ["page", "question", "section"].includes(kind);
  return isPartOfPage ? url.split("#")[0] : `${file} ${title}`;
}

// representative chooses which of a page's matches to show, given the matches with the best one
// first. It prefers the entry for the page as a whole, unless the best match has more of the search
// terms.
function representative(matches) {
  const [best] = matches;
  const top = matches.find(match => match.entry.kind === "page");
  return top?.terms.length >= best.terms.length ? top : best;
}

// coverage returns the fraction of a query's words that a match contains, by length. A Chinese
// character counts only together with a neighbor, if it has one, because unrelated words often share
// a character. An English word counts as three characters. A long query, such as a line from a log,
// has details that no entry contains, so 24 characters count as the whole of it.
function coverage(words, match) {
  const found = new Set(match.terms.map(decodeURI));
  const has = term => found.has(term);
  const covered = words.flatMap(word =>
    isChinese(word)
      ? [...word].map((one, i, all) => [word, all[i - 1] + one, one + all[i + 1]].some(has))
      : Array(3).fill(has(word)),
  );
  return covered.filter(Boolean).length / Math.min(covered.length, 24);
}

// findQuoted returns the IDs of the entries that the query quotes. A name is not a quotation.
function findQuoted(wordings, query) {
  if (query.length < quotation.minLength || /^[\w.]+$/.test(query)) return [];

  const phrase = squeeze(query);
  const ids = [...wordings.keys()].filter(id => wordings[id].includes(phrase));
  return ids.length <= quotation.maxEntries ? ids : [];
}

// findText returns the terms of a query, and the entries that contain them with the best one first.
function findText(index, wordings, query) {
  const withoutRepeats = [...new Set(query.split(" "))].join(" ");
  const words = split(withoutRepeats, word => correct(index, word));

  // Single characters take the longest to search for, and a whole sentence does not need them.
  const terms = words.flatMap(expand).filter((term, _, all) => term.length > 1 || all.length < 20);

  const quoted = findQuoted(wordings, query);
  const phrase = squeeze(query);
  const hasPhrase = entry =>
    entry.kind === "page" && terms.length > 1 && squeeze(fullTitle(entry)).includes(phrase);
  const scored = index.search(
    { queries: terms },
    {
      bm25,
      boost: fieldWeights,
      boostDocument: (id, _term, { entry }) =>
        kindWeights[entry.kind] *
        (hasPhrase(entry) ? phraseWeight : 1) *
        (quoted.includes(id) ? quotation.weight : 1),
    },
  );

  // A single character that is only a part of a word does not make a match.
  const isWord = term => term.length > 1 || words.includes(term);
  const matches = scored
    .slice(0, maxMatches)
    .filter(match => match.terms.map(decodeURI).some(isWord));

  // The query is off topic unless it is a quotation, has a word from the glossary, or is mostly
  // found in one entry.
  const isInGlossary = ({ kind, title }) =>
    kind === "term" && query.includes(title.split(/[、（]| ·/)[0]);
  const isRelated = match => isInGlossary(match.entry) || coverage(words, match) > 0.5;
  if (quoted.length === 0 && !matches.some(isRelated)) return { terms, texts: [] };

  const results = [...Map.groupBy(matches, match => resultOf(match.entry)).values()].map(group => ({
    entry: representative(group).entry,
    score: group.reduce((sum, match, i) => sum + match.score * decay ** i, 0),
  }));
  results.sort((a, b) => b.score - a.score);
  return { terms, texts: results.map(result => result.entry) };
}

// search returns the terms that it looked for, and the matching entries with the best one first.
// Its arguments are the result of buildIndex, the entries for etcd's source, and the reader's input.
// The input may be only the start of a long line, so known messages are looked for in wholeLine.
export function search({ index, entries, wordings }, source, input, wholeLine) {
  // A Chinese input method may produce full-width digits and punctuation.
  const query = input
    .normalize("NFKC")
    .replace(/。(?=\w)/g, ".")
    .trim();
  const sections = findSections(entries, query);
  const withoutSection = sections.length > 0 ? query.replace(sectionNumber, "") : query;
  const subject = withoutSection.replace(fileAndLine, "");
  const all = entries.concat(source);

  const { terms, texts } = findText(index, wordings, subject);
  const names = unique(findNames(all, subject));
  const inSections = texts.filter(text => sections.some(({ url }) => text.url.startsWith(url)));

  // A word such as "compact" is more likely to be a topic than a name. Either way, the first three
  // results cover both meanings.
  const looksLikeCode = /[a-z][A-Z]|[.(]/.test(subject);
  const others = looksLikeCode
    ? [names.slice(0, 2), texts.slice(0, 3), names, texts]
    : [texts.slice(0, 1), names.slice(0, 1), texts.slice(1, 10), names, texts];
  const messages = findMessages(entries, wholeLine.normalize("NFKC"));
  const exact = [messages, findFiles(all, query), inSections, sections];
  return { terms, entries: unique([...exact, ...others].flat()) };
}

// unique keeps only the first entry of each search result.
function unique(entries) {
  return [...Map.groupBy(entries, resultOf).values()].map(group => group[0]);
}
