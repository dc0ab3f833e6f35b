/**
 * Splits a shell script into simple commands by the token rules of the POSIX shell, without expanding or running
 * anything. `trial init` uses this to read start commands, and to find SQL and JSON in scripts.
 */
import { shellWordAt } from '../../formats/shell-words.ts'

export interface ShellCommand {
  /** The words, including variable assignments before the program, but without redirections. */
  readonly words: string[]
  /** The command's here-documents and here-strings. */
  readonly inputs: string[]
}

const SEPARATORS = '\n;&|()'
/** Longer operators come first, so that they match first. `<<<` and `&>` are extensions of Bash. */
const REDIRECTIONS = ['<<<', '<<-', '&>>', '<<', '>>', '<&', '>&', '&>', '>|', '<>', '<', '>']
const DELIMITERS = `${SEPARATORS}<>`
const SHELL = /(?:^|\/)(?:a|ba|da|z)?sh$/
/** Matches the option `-c`, also when it is combined with others, as in `-ec`. */
const TAKES_SCRIPT = /^-[a-z]*c[a-z]*$/

function lineEnd(script: string, from: number): number {
  const end = script.indexOf('\n', from)
  return end < 0 ? script.length : end
}

/** Adds the lines up to the delimiter to the command's inputs, and returns the offset after the delimiter. */
function readHereDocument(script: string, from: number, delimiter: string, into: ShellCommand): number {
  let at = from
  while (at < script.length && script.slice(at, lineEnd(script, at)).trim() !== delimiter) at = lineEnd(script, at) + 1
  into.inputs.push(script.slice(from, at))
  return lineEnd(script, at) + 1
}

/**
 * Reads one word, including any `$(...)` or `${...}` in it. A substitution that continues on the next line is read as
 * commands instead, because it may have a here-document.
 */
function wordAt(script: string, from: number) {
  let { word, end } = shellWordAt(script, from, DELIMITERS)
  if (!word?.includes('$') || script[from] === "'" || script[from] === '"') return { word, end }
  const rest = script.slice(end, lineEnd(script, end))
  if (!rest.includes(')') && !rest.includes('}')) return { word, end }
  const isOpen = (open: string, close: string): boolean => word!.split(open).length > word!.split(close).length
  while (end < script.length && script[end] !== '\n') {
    const opens = script[end] === '(' && word.endsWith('$')
    if (!opens && !isOpen('$(', ')') && !isOpen('${', '}')) break
    const next = shellWordAt(script, end + 1, DELIMITERS)
    word += script[end] + (next.word ?? '')
    end = next.end
  }
  return { word, end }
}

/** Returns the commands in the order of the text. Reserved words such as `if` stay among the words. */
export function shellCommandsIn(script: string): readonly ShellCommand[] {
  const commands: ShellCommand[] = [{ words: [], inputs: [] }]
  const documents: (readonly [delimiter: string, into: ShellCommand])[] = []
  let redirection: string | undefined
  for (let at = 0; at < script.length;) {
    const sign = script[at]!
    const command = commands.at(-1)!
    const operator = REDIRECTIONS.find(one => script.startsWith(one, at))
    if (operator !== undefined) [redirection, at] = [operator, at + operator.length]
    else if (SEPARATORS.includes(sign)) {
      commands.push({ words: [], inputs: [] })
      redirection = undefined
      at++
      if (sign === '\n') for (const document of documents.splice(0)) at = readHereDocument(script, at, ...document)
    } else if (sign === '#') at = lineEnd(script, at)
    else {
      const { word, end } = wordAt(script, at)
      at = Math.max(end, at + 1)
      // The number of a file descriptor, as in `2>&1`, belongs to its redirection.
      if (word === undefined || (['<', '>'].includes(script[end] ?? '') && Number.isInteger(Number(word)))) continue
      if (redirection === undefined) command.words.push(word)
      else if (redirection === '<<<') command.inputs.push(word)
      else if (redirection.startsWith('<<')) documents.push([word, command])
      redirection = undefined
    }
  }
  return commands.filter(({ words }) => words.length > 0)
}

/** Returns the words of each command that a line runs. `sh -c SCRIPT` is replaced by the commands of its script. */
export const commandsRunBy = (line: string): readonly (readonly string[])[] =>
  shellCommandsIn(line).flatMap(({ words }) => {
    const script = words.find((_, at) => SHELL.test(words[at - 2] ?? '') && TAKES_SCRIPT.test(words[at - 1]!))
    return script === undefined ? [words] : commandsRunBy(script)
  })
