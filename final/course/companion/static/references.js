// This module finds the entries of the search index (see search.go) to which a query refers exactly:
// by a section's number, by a file's name, by a declaration's name, or by an error message. Each
// function returns the best entry first. ranking.js combines the results with those of the
// full-text search.

// A single digit is a chapter's number only before 章 or 课, or at the end of the query.
const chapter = /[\d一二三四五六七八九](?= ?[章课課]|\.?$)/.source;
const section = /\d(?:\.\d+)+(?:[a-z]\b)?/.source;
const prefix = /(?:[§第原书書中 ]|ch(?:apter)?|section|lesson|book)*0?/.source;

// This captures the number in queries such as "6.2.1c", "§6.2 watcher", "第6章" and "chapter 6".
export const sectionNumber = new RegExp(`^${prefix}(${section}|${chapter})[ 章课課小节節]*`, "i");

// This captures the path, the name and the line in "raft/raft.go:911" and "raft.go第911行". The
// path does not include a leading "./".
export const fileAndLine = /\b([\w./@+-]*?([\w.-]+\.(?:go|proto)))\b(?:[ :#L第]+(\d+)行?)?/;

// This matches a path in etcd 3.4 or later, by the import path or by the version.
const laterVersion = /go\.etcd\.io|(?<![\d.])3\.([4-9]|\d\d)/;

// This matches the folders that lead to the top of etcd's source, such as "src/etcd/",
// "etcd@v3.3.13/" and GitHub's "etcd/blob/release-3.3/".
const etcdRoot = /etcd(([-@]|\/blob\/)?(v|release-)?\d\.[\w.+]+)?\/$/i;

// A query with a time of day is a line from a log, which any program may have written.
const timeOfDay = /\d\d:\d\d:\d\d/;

// This matches the address on which a server listens to all interfaces.
const anyAddress = /\b0\.0\.0\.0\b/;

// findSections returns the lessons and walks within a section of the book, in order. For a
// subsection that has no walk of its own, it returns those of the enclosing section.
export function findSections(entries, query) {
  const typed = query.match(sectionNumber)?.[1].toLowerCase();
  if (!typed) return [];

  const number = String("一二三四五六七八九".indexOf(typed) + 1 || typed);
  const within = start => entries.filter(entry => entry.walk?.startsWith(start));
  const parent = number.replace(/(?<=\.\d)(\.\d+|[a-z])$/, "");
  return within(number).length > 0 ? within(number) : within(parent);
}

// findFiles returns an entry for each file that the query may mean. If the file has the line, the
// entry leads to it, and names the declaration that contains it. The line is ignored if the query may
// be about another file, program or version, because it would name an unrelated function.
export function findFiles(entries, query) {
  const [, path, name, typedLine] = query.match(fileAndLine) ?? [];
  if (!path) return [];

  const inFiles = entries.filter(({ file }) => endsWithPath(file, name));
  const files = [...Map.groupBy(inFiles, entry => entry.file)].map(([file, group]) => {
    const { source = [], note = [] } = Object.groupBy(group, entry => entry.kind);
    const { kind, url, where, lines } = source[0] ?? group[0];

    // The query may leave out folders at the start, or have more, as in a stack trace.
    const isSamePath = endsWithPath(file, path) || endsWithPath(path, file);
    const root = path.slice(0, -file.length);
    const isBookEtcd = root
      ? etcdRoot.test(root) && !laterVersion.test(path)
      : !timeOfDay.test(query);
    const line = isSamePath && (kind === "name" || isBookEtcd) && typedLine;

    const declared = source.filter(entry => entry.line).sort((a, b) => a.line - b.line);
    const symbol = declared.findLast(entry => entry.line <= line)?.title ?? "";

    // Without etcd's source, only the notes tell how long a file is, so the link tries any line.
    const hasLine = line > 0 && (line <= lines || note.some(entry => line <= entry.line));
    const hash = hasLine || (line > 0 && !lines) ? `#L${line}` : "";

    const folders = countShared(file, wordsOf(path)) + Number(isSamePath);
    return {
      title: hasLine ? `${file}:${line} ${symbol}` : file,
      where,
      url: url.replace(/#L\d+$|(?<=\.go|\.proto)$/, hash),
      // The folders in the query decide, then the line, and then the number of notes.
      score: 1000 * folders + 500 * Number(hasLine) + note.length,
    };
  });
  return files.sort((a, b) => b.score - a.score);
}

// findNames returns etcd's declarations that the query names, in any case. Packages and receivers
// only affect the order, because the reader may have copied a call such as "r.bcastAppend()".
export function findNames(entries, query) {
  const code = query
    .replace(/\b(func|type|const) | (struct|interface)\b.*/g, "") // Go's keywords
    .replace(/(?<=\w)(\(|\.func\d).*/, "") // the arguments, or the suffix of a closure
    .replace(/函[数數式]|方法|[结結][构構].?|接口|字段|常量/g, "") // "function", "field" and so on
    .trim();
  const qualifiers = wordsOf(code);
  const name = qualifiers.pop();

  // A plain word at the end of a sentence is not a name.
  if (!/^\w+$|([a-z][A-Z]|\.|\) )\w*\W*$/.test(code)) return [];

  const nameOf = title => title.slice(title.indexOf(".") + 1);
  const named = entries.filter(({ line, title }) => line && nameOf(title).toLowerCase() === name);

  // After the qualifiers, the exact spelling counts, and whether the declaration has a note.
  const score = ({ file, title, kind }) =>
    3 * countShared(`${file} ${title}`, qualifiers) +
    [code.includes(title), code.includes(nameOf(title)), kind === "note"].filter(Boolean).length;
  return named.sort((a, b) => score(b) - score(a));
}

/**
 * findMessages returns the answers and questions that quote an error message in the query. Only the
 * part after a message's last colon has to be there, because readers add and omit prefixes. In a
 * message, "…" stands for any text.
 * @param {{kind: string, quoted?: string[]}[]} entries
 * @param {string} query
 */
export function findMessages(entries, query) {
  const phraseOf = text => wordsOf(text).join(" ").replaceAll(" the ", " ");
  const line = phraseOf(query);
  const isQuoted = text => text.split("…").every(piece => line.includes(phraseOf(piece)));

  const matches = entries.flatMap(entry =>
    (entry.quoted ?? []).flatMap(message => {
      const ending = message.split(": ").at(-1);
      if (wordsOf(ending).length < 2 || !isQuoted(ending)) return [];

      // Any refused connection ends like the message about 0.0.0.0, but has another cause.
      if (anyAddress.test(message) && !anyAddress.test(query)) return [];

      // A log line may cite an error that ends like another message, so prefer a whole message. Only
      // its opening quote and prefixes such as "etcdserver: " may be missing.
      const isWhole = isQuoted(message.replace(/^.(\w+: )+/, ""));
      const shared = countShared(line, wordsOf(message));
      return { entry, score: 100 * Number(isWhole) + 2 * shared + Number(entry.kind === "answer") };
    }),
  );
  return matches.sort((a, b) => b.score - a.score).map(match => match.entry);
}

/** @type {(path: string, end: string) => boolean} */
const endsWithPath = (path, end) => `/${path}`.endsWith(`/${end.toLowerCase()}`);

const wordsOf = text => text.toLowerCase().match(/\w+/g) ?? [];

// countShared returns how many of the given words occur in a text.
const countShared = (text, words) => words.filter(word => wordsOf(text).includes(word)).length;
