/** Reads a script as its simple commands, by the token rules of the POSIX shell. It expands nothing. */
import { shellWordAt } from '../../formats/shell-words.ts'

export interface ShellCommand {
  /** With the assignments before the program, and without redirections. */
  readonly words: string[]
  /** Its here-documents and here-strings. */
  readonly inputs: string[]
}

const SEPARATORS = '\n;&|()'
/** The longest first. `<<<` and `&>` are Bash's. */
const REDIRECTIONS = ['<<<', '<<-', '&>>', '<<', '>>', '<&', '>&', '&>', '>|', '<>', '<', '>']
const DELIMITERS = `${SEPARATORS}<>`
const SHELL = /(?:^|\/)(?:a|ba|da|z)?sh$/
/** `-c`, also with other options. */
const TAKES_SCRIPT = /^-[a-z]*c[a-z]*$/

function lineEnd(script: string, from: number): number {
  const end = script.indexOf('\n', from)
  return end < 0 ? script.length : end
}

/** Takes the lines up to the delimiter. @returns the offset after them */
function readHereDocument(script: string, from: number, delimiter: string, into: ShellCommand): number {
  let at = from
  while (at < script.length && script.slice(at, lineEnd(script, at)).trim() !== delimiter) at = lineEnd(script, at) + 1
  into.inputs.push(script.slice(from, at))
  return lineEnd(script, at) + 1
}

/**
 * The parentheses of `$(...)` and the braces of `${...}` are part of a word. A substitution that goes on in the next
 * line is read as commands, because it may have a here-document.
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

/** In the order of the text. Reserved words such as `if` stay among the words. */
export function shellCommandsIn(script: string): readonly ShellCommand[] {
  const commands: ShellCommand[] = [{ words: [], inputs: [] }]
  const documents: (readonly [delimiter: string, into: ShellCommand])[] = []
  let redirection: string | undefined
  for (let at = 0; at < script.length;) {
    const [sign, command] = [script[at]!, commands.at(-1)!]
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

/** The words of each command that a line runs. The script of `sh -c SCRIPT` stands for that command. */
export const commandsRunBy = (line: string): readonly (readonly string[])[] =>
  shellCommandsIn(line).flatMap(({ words }) => {
    const script = words.find((_, at) => SHELL.test(words[at - 2] ?? '') && TAKES_SCRIPT.test(words[at - 1]!))
    return script === undefined ? [words] : commandsRunBy(script)
  })
