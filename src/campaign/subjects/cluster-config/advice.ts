/** Tries each change on top of those that were advised before it, and advises it if it prevents more than it costs. */
import type { ChangedAnswer, ClusterAdvice, TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { type FailureGroup, isSingleFailure } from '../../../config/described-cluster.ts'
import { CHANGES, type ClusterChange, type ProposedChange } from './changes.ts'
import { edited, editLines } from './cluster-edit.ts'
import { FAILURE_KINDS, type FailureKind, FAILURES, generalLabel } from './failures.ts'
import type { ClusterTrials } from './try-failures.ts'

type Harm = ChangedAnswer['harm']
const HARMS: readonly Harm[] = ['loss', 'stop']

/** When several things go wrong at once, stopping is the best that most clusters can do. That has gravity 1. */
const gravityOf = (kind: FailureKind, harm: Harm): number =>
  (isSingleFailure(FAILURES[kind].group) ? 2 : 0) + (harm === 'loss' ? 2 : 1)

const GRAVITIES = [4, 3, 2]

const gravest = (answers: readonly ChangedAnswer[]): number =>
  Math.max(0, ...answers.map(({ kind, harm }) => gravityOf(kind as FailureKind, harm)))

interface Attempt {
  readonly advice: ClusterAdvice
  readonly changes: readonly ClusterChange[]
  readonly after: ClusterTrials
}

/** The gravest harm is dealt with first, by the smallest change that prevents some of it. */
export async function adviceFor(
  original: ClusterTrials,
  required: readonly FailureGroup[] = [],
): Promise<ClusterAdvice[]> {
  const changes = CHANGES.map(change =>
    change.isCostly ? { ...change, against: change.against.filter(group => required.includes(group)) } : change,
  )
  const advised: ClusterAdvice[] = []
  const rejected = new Map<ClusterChange, ClusterAdvice>()
  let current = original
  for (const gravity of GRAVITIES) {
    const failed: ClusterChange[] = []
    const waiting = [...changes]
    for (let change = waiting.shift(); change !== undefined; change = waiting.shift()) {
      const alone = await attempt([change], current, gravity)
      if (alone === undefined) continue
      const best = alone.advice.isAdvised ? alone : await withPartner(alone, failed, current, gravity)
      if (best === undefined) {
        failed.push(change)
        // The attempt that prevents most says best why the change is not advised.
        const earlier = rejected.get(change)
        if (earlier === undefined || gravest(alone.advice.fixes) > gravest(earlier.fixes))
          rejected.set(change, alone.advice)
        continue
      }
      advised.push(best.advice)
      for (const made of best.changes) rejected.delete(made)
      current = best.after
      // What has not helped so far may help now.
      waiting.unshift(...failed.splice(0))
    }
  }
  return [...advised, ...rejected.values()]
}

/** A change that helps too little, or costs too much, may need one beside it that did not help alone. */
async function withPartner(alone: Attempt, others: readonly ClusterChange[], before: ClusterTrials, gravity: number) {
  if (gravest(alone.advice.fixes) <= 1) return undefined
  for (const other of others) {
    const both = await attempt([other, ...alone.changes], before, gravity)
    if (both?.advice.isAdvised === true) return both
  }
  return undefined
}

/** The failures that do harm of this gravity to these topics. */
async function harmfulKinds(trials: ClusterTrials, gravity: number, topics: readonly string[]): Promise<FailureKind[]> {
  const harmful = new Set<FailureKind>()
  for (const kind of FAILURE_KINDS)
    for (const harm of HARMS.filter(one => gravityOf(kind, one) === gravity))
      for (const topic of topics) if ((await worst(trials, kind, topic, harm)) === 'bad') harmful.add(kind)
  return [...harmful]
}

async function attempt(
  changes: readonly ClusterChange[],
  before: ClusterTrials,
  gravity: number,
): Promise<Attempt | undefined> {
  let { cluster } = before
  const proposals: ProposedChange[] = []
  for (const change of changes) {
    const proposed = change.of(cluster)
    if (proposed === undefined) return undefined
    proposals.push(proposed)
    cluster = edited(cluster, proposed.edit)
  }
  const topics = proposals.flatMap(({ classes = before.classes }) => classes.map(({ name }) => name))
  const isAim = (kind: FailureKind): boolean => changes.some(({ against }) => against.includes(FAILURES[kind].group))
  const aims = (await harmfulKinds(before, gravity, topics)).filter(isAim)
  if (aims.length === 0) return undefined
  const id = changes.map(change => change.id).join('+')
  const after = before.on(cluster, `trying the change ${id}`)
  // What a change costs in a rolling restart is worth knowing even if it does not help.
  const first = await compare(before, after, [...new Set(['rolling-restart' as const, ...aims])])
  const { fixes, costs } = gravest(first.fixes) >= gravity ? await compare(before, after, FAILURE_KINDS) : first
  const advice: ClusterAdvice = {
    id,
    title: proposals.map(({ title }) => title).join('. '),
    edits: proposals.flatMap(({ edit }) => editLines(before.cluster, edit)),
    isAdvised: gravest(fixes) >= gravity && gravest(fixes) > gravest(costs),
    fixes,
    costs,
    caveat: proposals.flatMap(({ caveat }) => caveat ?? []).join(' ') || null,
  }
  return { advice, changes, after }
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
  // In one campaign, the failures can run in parallel.
  await after.of(kinds)
  const changed = { fixes: [] as ChangedAnswer[], costs: [] as ChangedAnswer[] }
  for (const harm of HARMS) {
    for (const kind of kinds) {
      const fixed: string[] = []
      const broken: string[] = []
      for (const { name } of before.originalClasses) {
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
