/** The labelled lines of a failure: its causes, their fixes, its report and its replay command. */
import { entryOf } from '../../checkers/catalogue/cause-entries.ts'
import { type Cause, isSymptom } from '../../checkers/catalogue/mistakes.ts'
import { shownLine, withLine } from '../callers.ts'

export interface ToldCause {
  /** The texts of all causes with this code. They share one fix. */
  readonly texts: readonly string[]
  readonly code: string
  readonly fix: string | undefined
  /** It only describes the failure, so it is not shown as a cause. */
  readonly isSymptom: boolean
  /** Its entry in the manual. Reports are read on other machines too, so the path begins with the package's name. */
  readonly docs: string
}

/** Introduces the setting that would accept a failure. Most failures need a fix instead. */
export const ONLY_IF_INTENDED = 'Only if this behaviour is intended, add to `sinks`:'

/** One line for each text that is not empty. */
export const field = (label: string, ...texts: readonly (string | null | undefined)[]): string[] =>
  texts.flatMap(text => (text ? `  ${label.padEnd(8)}${text}` : []))

export const acceptLines = (entry: string | undefined): string[] =>
  field('accept', entry && `${ONLY_IF_INTENDED} \`${entry}\``)

/** @param report the path of the HTML report, or null if none is written */
export const closingLines = (report: string | null, command: string): string[] => [
  ...field('report', report),
  ...field('replay', command),
]

/** Limits the output, because each of dozens of partitions may have its own cause. The JSON report has them all. */
const MAX_TEXTS = 6

export function toldCauses(causes: readonly Cause[] = []): ToldCause[] {
  return [...new Set(causes.map(({ code }) => code))].map(code => {
    const own = causes.filter(cause => cause.code === code)
    // The same line may fail in several partitions, but that is one mistake.
    const distinct = own.filter(
      (cause, at) => cause.source === undefined || own.findIndex(one => shownLine(one) === shownLine(cause)) === at,
    )
    const texts = distinct.slice(0, MAX_TEXTS).map(withLine)
    const more = own.length > texts.length ? [`And ${own.length - texts.length} more.`] : []
    return {
      code,
      texts: [...texts, ...more],
      fix: isSymptom(code) ? undefined : own[0]!.fix,
      isSymptom: isSymptom(code),
      docs: `kafka-trial/${entryOf(code)}`,
    }
  })
}

export const causeLines = (causes: readonly Cause[] | undefined, namesDocs = true): string[] =>
  toldCauses(causes).flatMap(({ code, texts, fix, docs, isSymptom: isSeen }) =>
    isSeen
      ? [...field('seen', texts.join(' ')), ...(namesDocs ? field('docs', docs) : [])]
      : [
          ...field('cause', `${code}: ${texts.join(' ')}`),
          ...field('fix', fix),
          ...(namesDocs || fix === undefined ? field('docs', docs) : []),
        ],
  )

/** The heading of a cause in HTML and Markdown. */
export const causeTitle = (isSeen: boolean): string => (isSeen ? 'Seen' : 'Cause')
