/** The share of mutants that a campaign has noticed, and a line for each mutant. */
import { actedIn, countOf, type Hunt, type Notice } from './hunt.ts'
import type { Mutant } from './mutants.ts'
import type { Failed } from './trials.ts'

interface Tried extends Mutant {
  /** Place in the draw. */
  readonly id: number
  /** Trials in which it would act alone; of a left-out operand, at most so many. */
  readonly wouldAct: number
  /** Trials in which it has acted and which have passed. */
  readonly acted: number
  /** Of these: without other mutants, and with other events than in the baseline. */
  readonly alone: number
  readonly changed: number
  readonly noticed?: Notice
}

export interface Mutation {
  /** False while trials are still to run. */
  readonly isComplete: boolean
  readonly possible: number
  /** How many were drawn to get those that act. */
  readonly drawn: number
  readonly runs: number
  readonly noticedBy: Readonly<Record<Failed['by'], number>>
  readonly noticed: readonly Tried[]
  readonly survivors: readonly Tried[]
  /** Failures that no mutant causes alone. */
  readonly combinations: readonly string[]
}

export function mutationOf(hunt: Hunt, wanted: number, candidates: readonly Mutant[], possible: number): Mutation {
  const sample = hunt.sample(wanted)
  const tried = sample.map((id): Tried => {
    const fate = hunt.fateOf(id)
    return {
      id,
      ...candidates[id]!,
      wouldAct: hunt.trialsOf(id).length,
      acted: actedIn(fate),
      alone: countOf(fate, 'same', 'changed'),
      changed: countOf(fate, 'changed'),
      ...(fate.noticed === undefined ? {} : { noticed: fate.noticed }),
    }
  })
  const by = (way: Failed['by']): number => tried.filter(({ noticed }) => noticed?.by === way).length
  return {
    isComplete: sample.every(id => hunt.isDone(id)),
    possible,
    drawn: (sample.at(-1) ?? -1) + 1,
    runs: hunt.state.runs,
    noticedBy: {
      clients: by('clients'),
      monitor: by('monitor'),
      crash: by('crash'),
      endless: by('endless'),
      unknown: by('unknown'),
    },
    noticed: tried.filter(({ noticed }) => noticed !== undefined),
    survivors: tried.filter(({ noticed }) => noticed === undefined),
    combinations: hunt.state.combinations.map(({ mutants, name, what }) => `#${mutants.join(' #')}, ${name}: ${what}`),
  }
}

export function mutationSummary(mutation: Mutation): string[] {
  const { isComplete, possible, drawn, runs, noticedBy, noticed, survivors, combinations } = mutation
  const count = noticed.length + survivors.length
  const share = ((100 * noticed.length) / Math.max(1, count)).toFixed(0)
  return [
    `${count} mutants that act, among the first ${drawn} of ${possible}; ${runs} runs${isComplete ? '' : ' so far'}`,
    `noticed: ${noticed.length} (${share} %): ${noticedBy.clients} by what clients saw, ${noticedBy.monitor} only by ` +
      `monitors, ${noticedBy.crash} by a crash, ${noticedBy.endless} by a run without end, ` +
      `${noticedBy.unknown} by an unknown verdict`,
    `follow-ups made ${noticed.filter(one => one.noticed!.isFollowed).length} of the ${noticedBy.monitor} findings ` +
      'of monitors fail for clients',
    `survivors: ${survivors.length}; failures that need several mutants: ${combinations.length}`,
  ]
}

export function mutationList(mutation: Mutation): string[] {
  const placeOf = ({ id, path, line, inFunction, kind, text }: Tried): string =>
    `#${id} ${path}:${line} ${inFunction}, ${kind}: ${text}`
  return [
    ...mutationSummary(mutation),
    '',
    'Survivors',
    ...mutation.survivors.flatMap(one => [
      placeOf(one),
      `    acted in ${one.acted} of ${one.wouldAct} trials; alone in ${one.alone}, and changed ${one.changed} of these`,
    ]),
    '',
    'Noticed',
    ...mutation.noticed.flatMap(({ noticed, ...one }) => [
      placeOf(one),
      `    after ${one.acted} passed trials, ${noticed!.name} ` +
        `(${noticed!.by}${noticed!.isFollowed ? ', then clients' : ''}): ${noticed!.what}`,
    ]),
    ...(mutation.combinations.length === 0 ? [] : ['', 'Failures that need several mutants', ...mutation.combinations]),
  ]
}
