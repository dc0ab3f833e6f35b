/** Adds up, and puts into words, the notes about a service or suite. They change no verdict. */
import type { CheckResult, Note } from '../../../checkers/contract.ts'
import { groupBy } from '../../base/group-by.ts'
import { count } from '../../base/text/words.ts'

/** The worst note of its kind and sink in a campaign. */
export interface CampaignNote extends Note {
  /** In how many trials it occurred; 0: only in the baseline. */
  readonly trials: number
  /** The seed of the trial with this note; absent for the baseline. */
  readonly seed?: string
  /** That seed in the form that replays in any folder. Trials of real processes have none. */
  readonly portableSeed?: string
}

/** A summary that lacks room keeps the first kinds. */
export const NOTE_KINDS = Object.keys({
  denied: true,
  error: true,
  exit: true,
  recovery: true,
  sink: true,
  unsimulated: true,
  version: true,
  call: true,
  crash: true,
  race: true,
  setting: true,
  wait: true,
} satisfies Record<Note['kind'], true>) as readonly Note['kind'][]

const LIMITS: Partial<Record<Note['kind'], string>> = { wait: 'waitMs', crash: 'crashes', call: 'waitMs' }

export const notesOf = (results: readonly CheckResult[]): readonly Note[] => results.flatMap(({ notes = [] }) => notes)

/** The sum does not depend on the order in which trials end. */
export function addNotes(
  sum: readonly CampaignNote[] = [],
  notes: readonly Note[],
  seed: string,
  portableSeed?: string,
): CampaignNote[] {
  const added = mergeTrialNotes(notes).map(note =>
    note.isOfBaseline ? { ...note, trials: 0 } : { ...note, trials: 1, seed, ...(portableSeed && { portableSeed }) },
  )
  return mergeNotes([...sum, ...added])
}

/** One note for each kind and sink, from the runs of a single trial. */
export const mergeTrialNotes = (notes: readonly Note[]): Note[] => byKindAndSink(notes).map(worstOf)

/** One note for each kind and sink, with the trials of all. */
export const mergeNotes = (notes: readonly CampaignNote[]): CampaignNote[] =>
  byKindAndSink(notes).map(same => ({ ...worstOf(same), trials: same.reduce((sum, note) => sum + note.trials, 0) }))

const compareTexts = (a = '', b = ''): number => Number(a > b) - Number(a < b)

const byKindAndSink = <N extends Note>(notes: readonly N[]): N[][] =>
  [...groupBy(notes, ({ kind, sink = '' }) => `${kind} ${sink}`)]
    .sort(([a], [b]) => compareTexts(a, b))
    .map(([, same]) => same)

function worstOf<N extends Note & Partial<CampaignNote>>(same: readonly N[]): N {
  // A partial sum depends on the order of trials, so it must not decide which note is kept.
  const isSummed = same[0]!.kind === 'error' || same[0]!.kind === 'exit'
  const worst = same.toSorted(
    (a, b) =>
      Number(a.isOfBaseline === true) - Number(b.isOfBaseline === true) ||
      (isSummed ? 0 : b.amount - a.amount) ||
      compareTexts(a.seed, b.seed) ||
      compareTexts(a.text, b.text),
  )[0]!
  return isSummed ? { ...worst, amount: same.reduce((sum, { amount }) => sum + amount, 0) } : worst
}

export const noteTexts = (notes: readonly Note[] = []): string[] => notes.map(noteText)

export function noteText(note: Note & Partial<CampaignNote>): string {
  const { kind, text, amount, isOfBaseline, trials, portableSeed: seed = note.seed } = note
  // These texts may end with a line to copy, so nothing follows them.
  const inTrials = seed === undefined ? '' : `in ${count(trials!, 'trial')} (seed ${seed})`
  if (kind === 'exit') return `${text}, ${count(amount, 'time')} ${inTrials}`.trim()
  if (kind === 'error') return `${text}, ${count(amount, 'time')} without a fault ${inTrials}`.trim()
  if (kind === 'race' || kind === 'sink' || kind === 'recovery' || kind === 'unsimulated' || kind === 'denied')
    return inTrials === '' ? text : `${inTrials}: ${text}`
  const where = seed === undefined ? '' : ` (seed ${seed}; ${count(trials!, 'trial')} with such a note)`
  if (kind === 'setting') return `${text}${where}. List the topic in \`writes\`, so that trials are generated for it.`
  const when =
    kind === 'call' ? 'for lack of a timeout' : isOfBaseline ? 'in a run without faults' : 'without any fault'
  return `${when}, ${text}${where}. Set \`limits.${LIMITS[kind]}\` to fail on this.`
}
