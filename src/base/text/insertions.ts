/** Texts that are put around parts of source code. The parts may be nested, and may be given in any order. */
export interface Span {
  readonly start: number
  readonly end: number
}

export const isInSpan = (position: number, { start, end }: Span): boolean => start <= position && position < end

/** At one position, parts end before others begin. */
const ENDS = 0
const IS_EMPTY = 1
const BEGINS = 2

export class Insertions {
  private readonly all: { at: number; phase: number; otherEnd: number; order: number; text: string }[] = []

  /** Of two calls for the same part, the first one gives the outer texts. */
  surround({ start, end }: Span, before: string, behind = ''): void {
    const { all } = this
    const order = all.length
    if (start === end) return void all.push({ at: start, phase: IS_EMPTY, otherEnd: end, order, text: before + behind })
    all.push({ at: start, phase: BEGINS, otherEnd: end, order, text: before })
    if (behind !== '') all.push({ at: end, phase: ENDS, otherEnd: start, order: -order, text: behind })
  }

  /** `shifts`: for each insertion, the offset after it in the new text and in `source`. */
  appliedTo(source: string, marked = (text: string) => text): { text: string; shifts: readonly number[] } {
    const shifts: number[] = []
    let text = ''
    let from = 0
    this.all.sort((a, b) => a.at - b.at || a.phase - b.phase || b.otherEnd - a.otherEnd || a.order - b.order)
    for (const one of this.all) {
      text += source.slice(from, one.at) + marked(one.text)
      shifts.push(text.length, (from = one.at))
    }
    return { text: text + source.slice(from), shifts }
  }
}
