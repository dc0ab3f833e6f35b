/**
 * Detects a service that loses the order of a key by producing records without a key. The outputs for one input key
 * then go to different partitions, so their readers get them in any order. A reference run cannot show this, because
 * the service does the same without faults.
 */
import type { AllowedDamage } from '../../../../checkers/exemptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import { count } from '../../../base/text/words.ts'
import { orderedFeedsOf, orderedRoutesOf, type WithFeeds } from '../../definition/feeds/options.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import type { VariedFeed } from '../../definition/variants/variation.ts'
import type { OrderedStep, Sequence } from './ordered-steps.ts'
import { spacedWords } from './key-order.ts'

/** Two records of one key whose outputs in a topic have no partition in common. */
interface SplitKey {
  readonly earlier: OrderedStep
  readonly later: OrderedStep
  readonly sink: string
  readonly partitions: readonly [string, string]
}

/** @param sequences the records of each key, in all feeds */
export function checkSplitKeys(
  definition: WithFeeds,
  { steps, effects }: Pick<RunObservation, 'steps' | 'effects'>,
  sequences: readonly Sequence[],
  isResult: (sink: string) => boolean,
) {
  // Only a key that the user has defined counts, for a feed or an entity. Generated keys say nothing about production.
  const hasStatedKey = ([first]: Sequence): boolean => {
    const feed: VariedFeed = definition.feeds.find(({ name }) => name === first!.position!.topic)!
    if (feed.key !== undefined && !feed.hasDefaultKey) return true
    return !loadedSamplesOf(feed) && steps.some(({ id, kind }) => id === first!.id && kind !== undefined)
  }
  const records = effects.filter(({ position, sink }) => position && isResult(sink))
  const all = [...groupBy(records, ({ sink }) => sink)].flatMap(([sink, outputs]) =>
    splitKeysIn(sink, outputs, sequences.filter(hasStatedKey)),
  )
  const orderedFeeds = orderedFeedsOf(definition).map(({ name }) => name)
  const isStated = definition.conditions?.ordered
  const fails = ({ earlier }: SplitKey): boolean =>
    orderedFeeds.length > 0 ? orderedFeeds.includes(earlier.position!.topic) : isStated === true
  const risky = isStated === false ? [] : all.filter(one => !fails(one))
  return {
    findings: all.filter(fails).map(findingOf),
    risks: risky.length === 0 ? [] : [riskOf(risky, [...orderedFeeds, ...orderedRoutesOf(definition)])],
  }
}

function splitKeysIn(sink: string, outputs: readonly SideEffect[], sequences: readonly Sequence[]): SplitKey[] {
  const outputsWithIds = outputs.flatMap(({ text, position, fields }) =>
    [...idsIn(text)].map(id => ({ id, partition: position!.partition, key: fields?.['key'] ?? null })),
  )
  const byId = groupBy(outputsWithIds, ({ id }) => id)
  return sequences.flatMap((sequence): SplitKey[] => {
    // A record's outputs without a key are compared, or else those whose key contains its own. An output with an
    // unrelated key is repartitioned on purpose.
    const compared = new Map(
      sequence.map(({ id, key }) => {
        const byKey = groupBy(byId.get(id) ?? [], one => one.key)
        return [
          id,
          byKey.get(null) ??
            [...byKey].find(([outputKey]) => spacedWords(String(outputKey)).includes(spacedWords(key)))?.[1],
        ]
      }),
    )
    const written = sequence.filter(({ id }) => compared.get(id))
    for (const [index, later] of written.slice(1).entries()) {
      const earlier = written[index]!
      const first = compared.get(earlier.id)!
      const second = compared.get(later.id)!
      if (first[0]!.key !== null && second[0]!.key !== null) continue
      // A service that sends each record to every partition keeps their order.
      if (!first.some(one => second.some(other => other.partition === one.partition)))
        return [{ earlier, later, sink, partitions: [first[0]!.partition, second[0]!.partition] }]
    }
    return []
  })
}

const textOf = ({ earlier, later, partitions }: SplitKey): string =>
  `${earlier.id} and ${later.id} have one key, but went to ${partitions.join(' and ')}, because an output has no key`

function findingOf(split: SplitKey): ServiceFinding<'out-of-order'> {
  const { earlier, later, sink, partitions: outputPartitions } = split
  const { id, key, position } = earlier
  return {
    anomaly: 'out-of-order',
    title: `Records ${textOf(split)}.`,
    because: `Both have the key ${key}. There is no order between partitions, so a reader may get ${later.id} first.`,
    evidence: { id, key, ...position!, later: { id: later.id, offset: later.from }, place: sink, outputPartitions },
    records: [position, later.position],
  }
}

function riskOf(all: readonly SplitKey[], alreadyOrdered: readonly string[]): AllowedDamage {
  const ordered = [...new Set([...alreadyOrdered, ...all.map(({ earlier }) => earlier.position!.topic)])]
  const amount = new Set(all.map(({ earlier }) => earlier.key)).size
  const cause = 'output-without-key'
  const text = `the order of ${count(amount, 'key')} is lost: records ${textOf(all[0]!)} (${cause})`
  // The risk suggests the condition `ordered` where possible, because the option `ordered` is refused if only an input
  // variant repeats keys.
  return { limit: 'ordered', cause, ...(alreadyOrdered.length > 0 && { ordered }), amount, text }
}
