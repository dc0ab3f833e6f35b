/**
 * Maps a position in the code that runs for a service's module back to its source, for stack traces and coverage. It
 * undoes three changes: added coverage counters, module conversion, and TypeScript compilation.
 */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { decodeLeniently } from '../../../../base/files/file-text.ts'
import { eachChild, isFunction, type Node, offsetBeforeEdits, parseLeniently, type Shifts } from './module-syntax.ts'
import type { Transformed } from './typescript/transform.ts'
import { lineStarts } from './source-lines.ts'

/** Lines and columns count from 1. */
export interface SourcePlace {
  readonly line: number
  readonly column: number
}

export class CodeMap {
  private readonly file: string
  private readonly prefix: number
  private readonly shifts: Shifts
  private readonly transformed: Transformed | undefined
  private counters: { readonly shifts: Shifts; readonly starts: readonly number[] } | undefined = undefined
  private starts: readonly number[] | undefined = undefined
  private map: SourceMap | undefined = undefined
  private places: Map<number, SourcePlace | undefined> | undefined = undefined
  private guarded: Map<number, boolean> | undefined = undefined

  /** @param prefix the number of characters before the module's text */
  constructor(file: string, prefix: number, shifts: Shifts, transformed: Transformed | undefined) {
    this.file = file
    this.prefix = prefix
    this.shifts = shifts
    this.transformed = transformed
  }

  /** Calls `count` to add coverage counters to the script. Later look-ups take positions in the resulting text. */
  counting<T extends { readonly shifts: Shifts } | undefined>(
    script: string,
    count: (lineAt: (position: number) => number) => T,
  ): T {
    const starts = lineStarts(script)
    const counted = count(position => (this.placeOf(position) ?? placeIn(starts, position)).line)
    this.counters = counted === undefined ? undefined : { shifts: counted.shifts, starts }
    this.places = undefined
    return counted
  }

  /** Returns the place in the source, or undefined if the running code needs no mapping. */
  placeOf(position: number): SourcePlace | undefined {
    if (this.transformed === undefined)
      return this.counters && placeIn(this.counters.starts, this.withoutCounters(position))
    this.places ??= new Map()
    if (!this.places.has(position)) {
      const { line, column } = placeIn((this.starts ??= lineStarts(this.transformed.code)), this.offsetOf(position))
      this.map ??= new SourceMap(this.transformed.map)
      const entry = this.map.findEntry(line - 1, column - 1)
      const isKnown = 'originalLine' in entry
      this.places.set(position, {
        line: isKnown ? entry.originalLine + 1 : 1,
        column: isKnown ? entry.originalColumn + 1 : 1,
      })
    }
    return this.places.get(position)
  }

  /** Tells whether the enclosing function catches an error thrown at this position, with `try` or `.catch`. */
  catchesAt(position: number): boolean {
    this.guarded ??= new Map()
    if (!this.guarded.has(position)) {
      const text = this.transformed?.code ?? decodeLeniently(readFileSync(this.file))
      const program = parseLeniently(this.file, text, { lang: 'js', sourceType: 'unambiguous' })
      this.guarded.set(position, isCaught(program, this.offsetOf(position), false))
    }
    return this.guarded.get(position)!
  }

  private offsetOf(position: number): number {
    return offsetBeforeEdits(this.shifts, Math.max(0, this.withoutCounters(position) - this.prefix))
  }

  private withoutCounters(position: number): number {
    return offsetBeforeEdits(this.counters?.shifts ?? [], position)
  }
}

function placeIn(starts: readonly number[], offset: number): SourcePlace {
  let low = 0
  let high = starts.length - 1
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (starts[middle]! <= offset) low = middle
    else high = middle - 1
  }
  return { line: low + 1, column: offset - starts[low]! + 1 }
}

function isCaught(node: Node, offset: number, isInside: boolean): boolean {
  let result = isInside
  eachChild(node, (child, key) => {
    if (offset < child.start || offset >= child.end) return
    const catches =
      (node.type === 'TryStatement' && key === 'block' && node.handler !== null) ||
      (node.type === 'MemberExpression' && key === 'object' && Reflect.get(node.property, 'name') === 'catch')
    result = isCaught(child, offset, !isFunction(child) && (isInside || catches))
  })
  return result
}
