/** Joins the words of a command into a line for `cmd.exe`, so that the program gets each word as it was typed. */

const PLAIN = /^[\w@+./:\\-]+$/

/** Inside quotes, only `"` and `%` are special to `cmd.exe`. Programs also interpret backslashes before a quote. */
function quoted(word: string): string {
  // A script such as npm.cmd does not find its own folder when its bare name is quoted.
  if (PLAIN.test(word)) return word
  const escaped = word
    .replace(/\\+(?="|$)/g, '$&$&')
    .replaceAll('"', '""')
    // Inserting an empty substring of the variable `cd` keeps `%NAME%` from being expanded.
    .replaceAll('%', '%%cd:~,%')
  return `"${escaped}"`
}

export const windowsCommandLine = (words: readonly string[]): string => words.map(quoted).join(' ')
