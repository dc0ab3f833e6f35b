/** The entry of `checkers` that compares two topics: its type, and the mistakes that a definition can make in it. */
import { DELIVERY_SEMANTICS } from '../../../checkers/collections/exactly-once-checker.ts'
import { ID_FIELD, ID_FIELDS } from '../../../checkers/pairing/id-field.ts'
import { shownValue as shown } from '../../../src/base/text/shown-value.ts'
import type { UserTopic } from '../fed-topics.ts'
import type { Refuse } from '../../../src/definition/refusal.ts'

/**
 * Checks that each record of one topic has one committed record with the same id in another topic:
 * `{ name: 'exactly-once', input: 'orders', output: 'copies', id: 'value.id' }`.
 */
export interface PipelineChecker {
  readonly name: 'exactly-once'
  /** The topic that your clients read. */
  readonly input: string
  /** The topic that your clients write. */
  readonly output: string
  /** Where a record has its id: `value.FIELD`, `key`, `key.FIELD`, `headers.NAME` or `value`. */
  readonly id: string
  /**
   * Where an output has the id of its input.
   * @default the same as `id`
   */
  readonly outputId?: string
  /**
   * `at-least-once` accepts duplicate outputs, and `at-most-once` accepts missing ones.
   * @default 'exactly-once'
   */
  readonly semantics?: 'exactly-once' | 'at-least-once' | 'at-most-once'
}

const OWN_FIELDS = ['input', 'output', 'id', 'outputId']
const FIELDS = ['name', ...OWN_FIELDS, 'semantics']
const EXAMPLE = "write { name: 'exactly-once', input: 'orders', output: 'copies', id: 'value.id' }"

export const isPipelineChecker = (entry: unknown): entry is PipelineChecker =>
  typeof entry === 'object' && entry !== null && !('check' in entry) && OWN_FIELDS.some(field => field in entry)

/** A topic need not be among `topics`, because a client may create it. */
export function checkPipelineOptions(checker: PipelineChecker, topics: readonly UserTopic[], refuse: Refuse): void {
  const { name, input, output, id, outputId = id, semantics = 'exactly-once' } = checker
  const has = `has a checker ${shown(name)}`
  if (name !== 'exactly-once')
    refuse(`${has} that cannot compare topics`, `${EXAMPLE}, and add \`semantics\` if needed`)
  for (const field of Object.keys(checker))
    if (!FIELDS.includes(field)) refuse(`${has} with the unknown field '${field}'`, `known are ${FIELDS.join(', ')}`)
  for (const [field, topic] of Object.entries({ input, output })) {
    if (typeof topic !== 'string') refuse(`${has} whose \`${field}\` is ${shown(topic)}`, EXAMPLE)
    if (topics.some(one => one.name === topic && String(one.configs?.['cleanup.policy']).includes('compact')))
      refuse(
        `${has} for the compacted topic '${topic}'`,
        'compaction removes records, so compare the last values in `check`',
      )
  }
  if (input === output) refuse(`${has} whose input and output are the same topic`, EXAMPLE)
  for (const [field, path] of Object.entries({ id, outputId }))
    if (typeof path !== 'string' || !ID_FIELD.test(path))
      refuse(`${has} whose \`${field}\` is ${shown(path)}`, `use ${ID_FIELDS}`)
  if (!DELIVERY_SEMANTICS.includes(semantics))
    refuse(`${has} whose \`semantics\` is ${shown(semantics)}`, `use one of ${DELIVERY_SEMANTICS.join(', ')}`)
}
