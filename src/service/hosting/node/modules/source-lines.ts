/**
 * Makes the compiled code of a service debuggable. Editors follow a source map, but `node inspect` and other inspector
 * clients set breakpoints by the line in the script. So each statement is moved to the line that it has in the source,
 * and the code also gets a source map.
 */
import { pathToFileURL } from 'node:url'
import { decode, encode, type SourceMapSegment } from '@jridgewell/sourcemap-codec'
import type { Edited } from './module-convert.ts'
import { eachChild, nameOf, type Node, parse } from './module-syntax.ts'
import type { Transformed } from './typescript/transform.ts'

interface SourceFile {
  readonly file: string
  readonly source: string
}

/** Compiled code whose statements are on their lines in the source. */
export interface Aligned extends SourceFile, Transformed {}

const atColumn = (segment: SourceMapSegment, column: number) => segment.with(0, column) as SourceMapSegment

/** A line of compiled code, or the part of one that begins with a statement. */
interface Fragment {
  readonly start: number
  readonly text: string
  /** The columns of these source map segments count from the start of the fragment. */
  readonly segments: readonly SourceMapSegment[]
}

/**
 * Moves statements to their source lines by adding and removing line breaks. That is safe because compilers end every
 * statement with a semicolon.
 */
export function withSourceLines(
  { file, source }: SourceFile,
  { code, map }: Transformed,
  kind: 'module' | 'commonjs',
): Aligned {
  const { text, literalBreaks, statements, decorations } = analyse(file, code, kind)
  const fragments = fragmentsOf(text, decode(map.mappings), statements)
  const sourceLines = source.split('\n')
  const sourceLineOf = ({ start, text: part, segments }: Fragment): number | undefined => {
    const line = segments[0]?.[2]
    if (line === undefined || part.trim() === '') return undefined
    // Compilers move field initializers and decorators. They are not aligned, so that they cannot displace methods.
    const isField = /^\s*this\b/.test(part) && sourceLines[line]?.includes('this') !== true
    const isDecorator = decorations.some(call => call.start < start + part.length && start < call.end)
    return isField || isDecorator ? undefined : line
  }
  const targets = longestAscending(fragments.map(sourceLineOf))
  const lines = ['']
  const mappings = [[]] as SourceMapSegment[][]
  for (const [index, fragment] of fragments.entries()) {
    const target = literalBreaks.has(fragment.start - 1) ? lines.length : (targets.get(index) ?? 0)
    if (target < lines.length) lines[lines.length - 1] += ' '
    while (lines.length <= target) {
      lines.push('')
      mappings.push([])
    }
    const column = lines.at(-1)!.length
    for (const segment of fragment.segments) mappings.at(-1)!.push(atColumn(segment, column + segment[0]))
    // Dropping `\r` is safe even in a template literal, which reads `\r\n` as `\n`.
    lines[lines.length - 1] += fragment.text.replace(/\r$/, '')
  }
  return { file, source, code: lines.join('\n'), map: { ...map, mappings: encode(mappings) } }
}

function fragmentsOf(
  text: string,
  mappings: readonly SourceMapSegment[][],
  statements: ReadonlySet<number>,
): Fragment[] {
  const starts = lineStarts(text)
  return text.split('\n').flatMap((line, index) => {
    const start = starts[index]!
    const segments = mappings[index] ?? []
    const inner = segments.map(([column]) => column).filter(column => statements.has(start + column))
    const cuts = [0, ...inner.filter(column => column > line.search(/\S/)), Infinity]
    return cuts.slice(1).map((to, at) => {
      const from = cuts[at]!
      const own = segments.filter(([column]) => from <= column && column < to)
      return { start: start + from, text: line.slice(from, to), segments: own.map(one => atColumn(one, one[0] - from)) }
    })
  })
}

/** Blanks comments, which would swallow a joined line, and finds statements, decorators and multi-line literals. */
function analyse(file: string, code: string, sourceType: 'module' | 'commonjs') {
  const { program, comments } = parse(file, code, { lang: 'js', sourceType })
  let text = ''
  for (const { start, end } of comments)
    text += code.slice(text.length, start) + code.slice(start, end).replace(/[^\n]/g, ' ')
  const literalBreaks = new Set<number>()
  const statements = new Set<number>()
  const decorations: Node[] = []
  const visit = (node: Node, key = ''): void => {
    // The body of an arrow function may be an expression.
    if (node.type !== 'BlockStatement' && (node.type.endsWith('Statement') || key === 'body'))
      statements.add(node.start)
    if (node.type === 'CallExpression' && /^__?decorate$/.test(nameOf(node.callee))) decorations.push(node)
    if (node.type !== 'Literal' && node.type !== 'TemplateElement') return eachChild(node, visit)
    for (const { index } of code.slice(node.start, node.end).matchAll(/\n/g)) literalBreaks.add(node.start + index)
  }
  visit(program)
  return { text: text + code.slice(text.length), literalBreaks, statements, decorations }
}

/** Picks the longest strictly increasing subsequence, so that moved code does not displace all later lines. */
function longestAscending(values: readonly (number | undefined)[]): Map<number, number> {
  interface Link {
    readonly index: number
    readonly value: number
    readonly previous: Link | undefined
  }
  const ends: Link[] = []
  for (const [index, value] of values.entries()) {
    if (value === undefined) continue
    const length = ends.findLastIndex(end => end.value < value) + 1
    if (ends[length]?.value !== value) ends[length] = { index, value, previous: ends[length - 1] }
  }
  const chosen = new Map<number, number>()
  for (let link = ends.at(-1); link !== undefined; link = link.previous) chosen.set(link.index, link.value)
  return chosen
}

/** Returns the inline source map of a script that has `prefix` characters before the edited code. */
export function sourceMapComment(
  { file, source, code, map }: Aligned,
  { text, shifts }: Edited,
  prefix: number,
): string {
  const starts = lineStarts(code)
  const editedStarts = lineStarts(text)
  let next = 0
  let shift = 0
  const mappings = decode(map.mappings).map((segments, line) =>
    segments.map(segment => {
      const offset = starts[line]! + segment[0]
      for (; next < shifts.length && shifts[next + 1]! <= offset; next += 2) shift = shifts[next]! - shifts[next + 1]!
      return atColumn(segment, Math.max(0, offset + shift - editedStarts[line]!) + (line === 0 ? prefix : 0))
    }),
  )
  const json = JSON.stringify({
    version: 3,
    sources: [pathToFileURL(file).href],
    sourcesContent: [source],
    names: map.names,
    mappings: encode(mappings),
  })
  // The string is split, or tools would mistake this line for the source map of this file.
  return ['\n//#', `sourceMappingURL=data:application/json;base64,${Buffer.from(json).toString('base64')}`].join(' ')
}

export const lineStarts = (text: string): number[] => [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
