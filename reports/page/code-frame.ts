/** Builds highlighted excerpts of the user's code, for both the static HTML report and its browser script. */

/** Source text by file and line number. It has only the lines near those that the run refers to. */
export type CodeExcerpts = { readonly [file: string]: { readonly [line: number]: string } }

export interface FrameLine {
  readonly number: number
  readonly isMarked: boolean
  /** The pieces of the line, each with its CSS class for highlighting, which may be empty. */
  readonly pieces: readonly (readonly [text: string, kind: string])[]
}

/** @param source such as `src/main.ts:26` */
export function placeOf(source: string): { readonly file: string; readonly line: number } {
  const colon = source.lastIndexOf(':')
  return { file: source.slice(0, colon), line: Number(source.slice(colon + 1)) }
}

/** Returns the marked lines and their context without the common indentation, or nothing if the file is unknown. */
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

/** Matches comments, strings and keywords. Lines are highlighted independently, which is nearly always correct. */
const TOKEN =
  /(\/\/.*|\/\*.*?(?:\*\/|$)|'(?:\\.|[^'])*'|"(?:\\.|[^"])*"|`[^`]*`|(?<!\.)\b(?:async|await|catch|class|const|else|export|finally|for|function|if|import|let|new|return|throw|try|while|yield)\b)/

const piecesOf = (text: string): FrameLine['pieces'] =>
  text
    .split(TOKEN)
    .map((piece, at) => [piece, at % 2 === 0 ? '' : piece[0] === '/' ? 'dim' : /^\w/.test(piece) ? 'word' : 'text'])
