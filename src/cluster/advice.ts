/** Tries each change on top of those that were advised before it, and advises it if it prevents more than it costs. */
import type { ChangedAnswer, ClusterAdvice, TopicAnswer } from '../../reports/cluster/cluster-report.ts'
import type { FailureGroup } from '../config/described-cluster.ts'
import { CHANGES, type ClusterChange } from './changes.ts'
import { edited, editLines } from './cluster-edit.ts'
import { FAILURE_KINDS, type FailureKind, FAILURES, generalLabel } from './failures.ts'
import type { ClusterTrials } from './try-failures.ts'

type Harm = ChangedAnswer['harm']
const HARMS: readonly Harm[] = ['loss', 'stop']

/** These need only one thing to go wrong. */
const SINGLE: readonly FailureGroup[] = ['restart', 'broker', 'rack', 'link']

/** When several things go wrong at once, stopping is the best that most clusters can do. That has gravity 1. */
const gravityOf = (kind: FailureKind, harm: Harm): number =>
  (SINGLE.includes(FAILURES[kind].group) ? 2 : 0) + (harm === 'loss' ? 2 : 1)

const gravest = (answers: readonly ChangedAnswer[]): number =>
  Math.max(0, ...answers.map(({ kind, harm }) => gravityOf(kind as FailureKind, harm)))

export async function adviceFor(original: ClusterTrials): Promise<ClusterAdvice[]> {
  const advised: ClusterAdvice[] = []
  const rejected = new Map<string, ClusterAdvice>()
  let current = original
  // A change that has not helped may help after a later one, so it is tried again.
  const waiting = [...CHANGES]
  for (let change = waiting.shift(); change !== undefined; change = waiting.shift()) {
    const tried = await tryChange(change, current)
    if (tried === undefined) continue
    if (!tried.advice.isAdvised) {
      if (!rejected.has(change.id)) rejected.set(change.id, tried.advice)
      continue
    }
    advised.push(tried.advice)
    rejected.delete(change.id)
    current = tried.after
    waiting.unshift(...CHANGES.filter(one => rejected.has(one.id) && !waiting.includes(one)))
  }
  return [...advised, ...rejected.values()]
}

async function tryChange({ id, against, of }: ClusterChange, before: ClusterTrials) {
  const proposed = of(before.cluster)
  const aims: FailureKind[] = []
  for (const kind of FAILURE_KINDS.filter(one => against.includes(FAILURES[one].group))) {
    const harms = HARMS.filter(harm => gravityOf(kind, harm) > 1)
    const tried = await before.of([kind])
    if (
      tried.some(({ answers }) => [...answers.values()].some(one => harms.some(harm => stateOf(one, harm) === 'bad')))
    )
      aims.push(kind)
  }
  if (proposed === undefined || aims.length === 0) return undefined
  const after = before.on(edited(before.cluster, proposed.edit))
  // What a change costs in a rolling restart is worth knowing even if it does not help.
  const first = await compare(before, after, [...new Set(['rolling-restart' as const, ...aims])])
  const { fixes, costs } = gravest(first.fixes) > 1 ? await compare(before, after, FAILURE_KINDS) : first
  const advice: ClusterAdvice = {
    id,
    title: proposed.title,
    edits: editLines(before.cluster, proposed.edit),
    isAdvised: gravest(fixes) > Math.max(1, gravest(costs)),
    fixes,
    costs,
    caveat: proposed.caveat ?? null,
  }
  return { advice, after }
}

type State = 'good' | 'bad' | 'open'

function stateOf({ records, writes }: TopicAnswer, harm: Harm): State {
  const { outcome } = harm === 'loss' ? records : writes
  return outcome === 'lost' || outcome === 'stop'
    ? 'bad'
    : outcome === 'kept' || outcome === 'continue'
      ? 'good'
      : 'open'
}

/** A change may alter which servers are distinct, and which topics form a class, so the worst answers are compared. */
async function worst(trials: ClusterTrials, kind: FailureKind, topic: string, harm: Harm): Promise<State> {
  const name = trials.classes.find(({ topics }) => topics.includes(topic))?.name
  if (name === undefined) return 'open'
  const states = (await trials.of([kind])).map(({ answers }) => stateOf(answers.get(name)!, harm))
  return states.includes('bad') ? 'bad' : states.includes('open') ? 'open' : 'good'
}

async function compare(before: ClusterTrials, after: ClusterTrials, kinds: readonly FailureKind[]) {
  const changed = { fixes: [] as ChangedAnswer[], costs: [] as ChangedAnswer[] }
  for (const harm of HARMS) {
    for (const kind of kinds) {
      const [fixed, broken]: [string[], string[]] = [[], []]
      for (const { name } of before.classes) {
        const states = `${await worst(before, kind, name, harm)} ${await worst(after, kind, name, harm)}`
        if (states === 'bad good') fixed.push(name)
        if (states === 'good bad') broken.push(name)
      }
      if (fixed.length > 0) changed.fixes.push({ kind, label: generalLabel(kind), harm, topics: fixed })
      if (broken.length > 0) changed.costs.push({ kind, label: generalLabel(kind), harm, topics: broken })
    }
  }
  return changed
}
