/** Summarizes which topics of a user's cluster lose records or stop accepting writes, under one failure or several. */
import { groupBy } from '../../src/base/group-by.ts'
import { listed } from '../../src/base/text/words.ts'
import { isSingleFailure } from '../../src/config/described-cluster.ts'
import type { ClusterRow, RequiredResult, TopicAnswer } from './cluster-report.ts'
import { type AnsweredCluster, type AnswerWords, classNames } from './cluster-words.ts'

type Answered = Pick<AnsweredCluster, 'rows' | 'rowsWithAcks1' | 'classes' | 'warnings' | 'required' | 'reading'>
type Outcome = TopicAnswer[keyof TopicAnswer]['outcome']

interface Answer {
  readonly row: ClusterRow
  readonly topic: string
  readonly about: keyof TopicAnswer
  readonly outcome: Outcome
  readonly reason?: string
  readonly waitMs?: number
}

interface VerdictLine extends Required<AnswerWords> {
  /** The names of the topic classes (sets of topics with equal settings) that the line is about. */
  readonly topics: readonly string[]
}

export interface VerdictPart {
  readonly title: string
  readonly tone: AnswerWords['tone']
  readonly lines: readonly VerdictLine[]
}

const PROBLEMS = [
  { outcome: 'lost', word: 'loss', tone: 'bad' },
  { outcome: 'stop', word: 'stop', tone: 'warning' },
  { outcome: 'unknown', word: 'unknown', tone: 'warning' },
  { outcome: 'not-tried', word: 'not tried', tone: 'neutral' },
] as const

const distinct = <T>(values: readonly T[]): T[] => [...new Set(values)]

export function verdictOf(report: Answered): VerdictPart[] {
  if (report.rowsWithAcks1 === undefined) return partsOf(report)
  return Object.entries({ 'acks=all': report.rows, 'acks=1': report.rowsWithAcks1 }).flatMap(([acks, rows]) =>
    partsOf({ ...report, rows }).map(part => ({ ...part, title: `[${acks}] ${part.title}` })),
  )
}

/** The first part is about single failures. A second part lists the problems of several failures at once, if any. */
function partsOf(report: Answered): VerdictPart[] {
  const answers = report.rows.flatMap(row =>
    row.cells.flatMap(cell =>
      (['records', 'writes'] as const).map((about): Answer => ({ row, topic: cell.topic, about, ...cell[about] })),
    ),
  )
  const single = answers.filter(({ row }) => isSingleFailure(row.group))
  // Some combination of failures makes any cluster unavailable, so report that only if `--require` asks about it.
  const counts = ({ row, about }: Answer): boolean =>
    about === 'records' || report.required.some(({ requirement }) => requirement === row.group)
  const several = answers.filter(one => !isSingleFailure(one.row.group) && counts(one))
  const parts: VerdictPart[] = [
    { ...headline(single, report), lines: [...problemLines(single, report), ...unharmedLines(single, report)] },
    { title: 'With several failures at once:', tone: 'neutral', lines: problemLines(several, report) },
  ]
  return parts.filter(({ lines }) => lines.length > 0)
}

/** Returns the reasons for a requirement's result that are not already in the verdict or in a warning. */
export const furtherReasons = ({ reasons }: RequiredResult, { rows, warnings }: Answered): string[] =>
  reasons.filter(
    reason =>
      !rows.some(({ label }) => reason.startsWith(`${label}: `)) && !warnings.some(one => one.startsWith(reason)),
  )

function headline(answers: readonly Answer[], { reading, warnings }: Answered): Omit<VerdictPart, 'lines'> {
  const harmsWith = (...outcomes: Outcome[]): string[] =>
    Object.entries({ records: 'lose acknowledged records', writes: 'stop writes' })
      .filter(([about]) => answers.some(one => one.about === about && outcomes.includes(one.outcome)))
      .map(([, harm]) => harm)
  const shown = harmsWith('lost', 'stop')
  const open = harmsWith('unknown').filter(harm => !shown.includes(harm))
  const absent = harmsWith('kept', 'continue').filter(harm => ![...shown, ...open].includes(harm))
  const isClean = shown.length + open.length === 0
  const condition = isClean && reading.assumed.length > 0 ? ', under the assumptions below' : ''
  const sentences = [
    shown.length > 0 && `A single failure can ${listed(shown)}.`,
    open.length > 0 && `It is unknown whether a single failure can ${listed(open, 'or')}.`,
    absent.length > 0 && `${isClean ? 'No single failure' : 'None'} was found to ${listed(absent, 'or')}${condition}.`,
  ]
  const tone = harmsWith('lost').length > 0 ? 'bad' : isClean && warnings.length === 0 ? 'good' : 'warning'
  return { title: sentences.filter(Boolean).join(' '), tone }
}

/** Classes share a line if the same failures give them the same outcome. */
function problemLines(answers: readonly Answer[], report: Answered): VerdictLine[] {
  const labelsOf = (some: readonly Answer[]): string[] => distinct(some.map(({ row }) => row.label))
  const tried = labelsOf(answers.filter(({ outcome }) => outcome !== 'not-tried')).join('; ')
  return PROBLEMS.flatMap(({ outcome, word, tone }) => {
    const having = answers.filter(one => one.outcome === outcome)
    const byClass = [...groupBy(having, ({ topic }) => topic).values()]
    return [...groupBy(byClass, own => labelsOf(own).join('; '))].map(([failures, equal]) => {
      const topics = equal.map(own => own[0]!.topic)
      const reasons = distinct(equal.flat().flatMap(({ reason }) => reason ?? []))
      const unsaid = reasons.filter(reason => !report.warnings.includes(reason))
      // If writes stopped for several reasons, leave them to the table, which shows the reason for each failure.
      const why = unsaid.length === 0 || (outcome === 'stop' && unsaid.length > 1) ? '' : ` (${unsaid.join('; ')})`
      const whose = outcome === 'not-tried' ? '' : `${classNames(topics, report) ?? 'all topics'}: `
      return { word, tone, topics, detail: `${whose}${failures === tried ? 'all tried failures' : failures}${why}` }
    })
  })
}

function unharmedLines(answers: readonly Answer[], report: Answered): VerdictLine[] {
  const tried = answers.filter(({ outcome }) => outcome !== 'not-tried')
  const unharmed = [...groupBy(tried, ({ topic }) => topic)].filter(([, own]) =>
    own.every(({ outcome }) => outcome === 'kept' || outcome === 'continue'),
  )
  if (unharmed.length === 0) return []
  const topics = unharmed.map(([topic]) => topic)
  const seconds = Math.ceil(Math.max(...unharmed.flatMap(([, own]) => own.map(({ waitMs = 0 }) => waitMs))) / 1_000)
  const detail = `${classNames(topics, report) ?? 'all topics'}: writes wait up to ${seconds} s`
  return [{ word: 'unharmed', tone: 'good', topics, detail }]
}
