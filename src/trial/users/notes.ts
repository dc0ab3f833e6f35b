/** Adds up, and puts into words, what services have done badly without any fault. Notes fail no trial. */
import type { CheckResult, Note } from '../../../checkers/contract.ts'
import { count } from '../../base/words.ts'

/** The worst note of its kind in a campaign. */
export interface CampaignNote extends Note {
  /** In how many trials the kind occurred; 0: only in the baseline. */
  readonly trials: number
  /** Of the trial with this note; absent for the baseline. */
  readonly seed?: string
}

const LIMITS: Partial<Record<Note['kind'], string>> = { wait: 'waitMs', crash: 'crashes', call: 'waitMs' }

export const notesOf = (results: readonly CheckResult[]): readonly Note[] => results.flatMap(({ notes = [] }) => notes)

/** The sum does not depend on the order in which trials end. */
export function addNotes(sum: readonly CampaignNote[] = [], notes: readonly Note[], seed: string): CampaignNote[] {
  const added = notes.map(note => (note.isOfBaseline ? { ...note, trials: 0 } : { ...note, trials: 1, seed }))
  return mergeNotes([...sum, ...added])
}

/** The worst note of each kind, with the trials of all. */
export function mergeNotes(all: readonly CampaignNote[]): CampaignNote[] {
  return [...new Set(all.map(({ kind }) => kind))].sort().map(kind => {
    const same = all.filter(note => note.kind === kind)
    const [worst] = same.sort(
      (a, b) =>
        Math.sign(b.trials) - Math.sign(a.trials) || b.amount - a.amount || ((a.seed ?? '') < (b.seed ?? '') ? -1 : 1),
    )
    return { ...worst!, trials: same.reduce((trials, note) => trials + note.trials, 0) }
  })
}

export function noteText({ kind, text, isOfBaseline, trials, seed }: Note & Partial<CampaignNote>): string {
  const where = seed === undefined ? '' : ` (seed ${seed}; ${count(trials!, 'trial')} with such a note)`
  if (kind === 'setting') return `${text}${where}. List the topic in \`writes\`, so that trials are generated for it.`
  const when =
    kind === 'call' ? 'for lack of a timeout' : isOfBaseline ? 'in a run without faults' : 'without any fault'
  return `${when}, ${text}${where}. ` + `Set \`limits.${LIMITS[kind]}\` to fail on this.`
}
