/** Lines of the user's code around a place, as the static page and its script both show them. */

/** File -> number of a line -> its text. Only lines near those that the run names. */
export type CodeExcerpts = { readonly [file: string]: { readonly [line: number]: string } }

export interface FrameLine {
  readonly number: number
  readonly isMarked: boolean
  /** The text in pieces, each with the class of its colour; '': none. */
  readonly pieces: readonly (readonly [text: string, kind: string])[]
}

/** @param source such as `src/main.ts:26` */
export function placeOf(source: string): { readonly file: string; readonly line: number } {
  const colon = source.lastIndexOf(':')
  return { file: source.slice(0, colon), line: Number(source.slice(colon + 1)) }
}

/** The marked lines of a file with those around them, without their common indentation. Empty: the file is unknown. */
export function frameOf(code: CodeExcerpts, file: string, marked: readonly number[], context: number): FrameLine[] {
  const lines = Object.entries(code[file] ?? {}).filter(([number]) =>
    marked.some(line => Math.abs(line - Number(number)) <= context),
  )
  const indent = Math.min(...lines.map(([, text]) => (text === '' ? Infinity : text.search(/\S/))))
  return lines.map(([number, text]) => ({
    number: Number(number),
    isMarked: marked.includes(Number(number)),
    pieces: piecesOf(text.slice(indent)),
  }))
}

/** Comments, strings and keywords. A line is coloured by itself, which is right for nearly all lines. */
const TOKEN =
  /(\/\/.*|\/\*.*?(?:\*\/|$)|'(?:\\.|[^'])*'|"(?:\\.|[^"])*"|`[^`]*`|(?<!\.)\b(?:async|await|catch|class|const|else|export|finally|for|function|if|import|let|new|return|throw|try|while|yield)\b)/

const piecesOf = (text: string): FrameLine['pieces'] =>
  text
    .split(TOKEN)
    .map((piece, at) => [piece, at % 2 === 0 ? '' : piece[0] === '/' ? 'dim' : /^\w/.test(piece) ? 'word' : 'text'])
