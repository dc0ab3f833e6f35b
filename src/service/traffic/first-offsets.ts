/**
 * Remembers the smallest offset from which each program has fetched each partition (log). The checks need it, because a
 * new consumer group may begin at the end of a log, and then need not process the earlier records.
 */

export class FirstOffsets {
  private readonly byLog = new Map<string, Map<string, number>>()

  fetches(program: string, log: string, offset: number): void {
    const first = this.byLog.get(log) ?? new Map<string, number>()
    if (offset >= 0 && offset < (first.get(program) ?? Infinity)) this.byLog.set(log, first.set(program, offset))
  }

  /** Maps the name of each fetched log to the first offset that `choose` picks from those of all programs. */
  chosen(
    logs: readonly { readonly log: string; readonly name: string }[],
    choose: (...offsets: number[]) => number,
  ): ReadonlyMap<string, number> {
    const fetched = logs.filter(({ log }) => this.byLog.has(log))
    return new Map(fetched.map(({ log, name }) => [name, choose(...this.byLog.get(log)!.values())]))
  }

  areAllAtEnd(log: string, end: number): boolean {
    return this.byLog.has(log) && Math.min(...this.byLog.get(log)!.values()) >= end
  }
}
