/** Chooses for each field of a summary the longest wording with which all fields fit into a number of lines. */
import { MAX_COLUMNS, wrappedLine } from '../../base/text/wrap.ts'

/** One fact, with its reason or remedy and without. */
export interface Fact {
  readonly full: string
  readonly brief: string
}

export interface Field {
  readonly label: string
  /** The wordings that name every fact, longest first. Each has one text for each time that the label is printed. */
  readonly whole: readonly (readonly string[])[]
  /** Shorter wordings, which only count some of the facts. */
  readonly cut: readonly (readonly string[])[]
}

export const LABEL_WIDTH = 'error paths'.length

export const fact = (brief: string, remark?: string): Fact => ({
  brief,
  full: remark === undefined ? brief : `${brief} (${remark})`,
})

/** A command is never wrapped at its words, so the terminal breaks it at its edge. */
export const heightOf = (line: string): number =>
  wrappedLine(line).reduce((sum, part) => sum + Math.ceil(part.length / MAX_COLUMNS), 0)

/** The facts share their lines. The last ones are the first to lose their remarks, and then their names. */
export function fieldOf(label: string, facts: readonly Fact[]): Field {
  if (facts.length === 0) return { label, whole: [[]], cut: [] }
  const briefs = facts.map(({ brief }) => brief)
  const withRemarks = (first: number) => [
    [...facts.slice(0, first).map(one => one.full), ...briefs.slice(first)].join('; '),
  ]
  const without = (last: number) => [[...briefs.slice(0, -last), `and ${last} more`].join('; ')]
  return {
    label,
    whole: [...facts.map((_, at) => withRemarks(facts.length - at)), withRemarks(0)],
    cut: facts.slice(1).map((_, at) => without(at + 1)),
  }
}

/**
 * A field keeps its shortest wording even if the lines do not suffice.
 * @param naming the fields whose facts should all be named, the most important first
 * @param explaining all fields, in the order in which they get the remaining lines
 */
export function fitFields(
  naming: readonly Field[],
  explaining: readonly Field[],
  lines: number,
): ReadonlyMap<Field, readonly string[]> {
  const chosen = new Map(explaining.map(field => [field, [...field.whole, ...field.cut].at(-1)!]))
  const heightWith = (changed: Field, wording: readonly string[]): number =>
    [...chosen]
      .flatMap(([field, texts]) =>
        (field === changed ? wording : texts).map(text => heightOf(`  ${field.label.padEnd(LABEL_WIDTH)}  ${text}`)),
      )
      .reduce((sum, height) => sum + height, 0)
  const lengthen = (field: Field, wordings: Field['whole']): void => {
    const most = Math.max(lines, heightWith(field, chosen.get(field)!))
    chosen.set(
      field,
      [...wordings, ...field.cut].find(wording => heightWith(field, wording) <= most)!,
    )
  }
  for (const field of naming) lengthen(field, field.whole.slice(-1))
  for (const field of explaining) lengthen(field, field.whole)
  return chosen
}
