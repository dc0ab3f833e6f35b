/**
 * Finds stored input that the definition no longer generates, as after a field was renamed. The same seed proves little,
 * because a wider range or another version of fast-check gives other values for it. A value that its seed no longer
 * gives is therefore compared with samples: by its fields, their types, and texts of which there are only a few.
 */
import { coded, type UnknownReason } from '../../../checkers/verdict.ts'
import { isPlainObject } from '../../base/kinds.ts'
import { unlessRejected } from '../../base/shrinkable.ts'
import { inputGroups, type InputOperation, type WorkloadInput } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'
import { isChanged } from '../../plan/shrink/shrink-values.ts'

const SAMPLES = 200
/** A place that fewer samples have says too little about what can be there. */
const MIN_SAMPLES = 20

export function whyOutdated(operations: readonly PlanOperation[], input: WorkloadInput): UnknownReason | undefined {
  // A broken record is not meant to fit, and may have got another key after its value was generated.
  const isOutdated = inputGroups(operations).some(
    group => !group.some(one => 'broken' in one) && isChanged(group, input) && !fitsSamples(group, input),
  )
  return isOutdated
    ? coded('outdated-input', 'the definition now generates input of another form, so the token may not reach the bug')
    : undefined
}

function fitsSamples(group: readonly InputOperation[], input: WorkloadInput): boolean {
  const samples = Array.from({ length: SAMPLES }, (_, at) => {
    const seeded = group.map(one => ({ ...one, input: { ...one.input!, seed: at } }))
    return unlessRejected(() => input.regenerate(seeded).value)
  }).flat()
  const shape = new Shape()
  for (const sample of samples.flat()) shape.add(treeOf(sample))
  return samples.length > 0 && group.every(one => shape.fits(treeOf(one)))
}

/** The fields of an object, the types in a list, or the content of a text, each with what lies below it. */
interface Tree {
  readonly branches: readonly (readonly [name: string, Tree])[]
  readonly isObject?: true
}

const LEAF: Tree = { branches: [] }

const treeOf = (operation: InputOperation): Tree => ({
  branches: [
    [operation.f === 'send' ? operation.topic : operation.route, typed(JSON.parse(operation.input?.data ?? '{}'))],
  ],
})

const typed = (json: unknown): Tree => ({ branches: branchesOf(json) })

function branchesOf(json: unknown): Tree['branches'] {
  if (Array.isArray(json)) return [['list', { branches: json.flatMap(branchesOf) }]]
  if (isPlainObject(json))
    return [['object', { isObject: true, branches: Object.entries(json).map(([name, one]) => [name, typed(one)]) }]]
  if (typeof json !== 'string') return [[json === null ? 'null' : typeof json, LEAF]]
  const [parsed] = json.startsWith('{') ? unlessRejected<unknown>(() => JSON.parse(json)) : []
  return [['text', parsed === undefined ? { branches: [[json, LEAF]] } : typed(parsed)]]
}

/** What the samples have at one place, and how often. */
class Shape {
  private count = 0
  private readonly below = new Map<string, Shape>()

  add({ branches }: Tree): void {
    this.count++
    for (const [name, tree] of branches) {
      if (!this.below.has(name)) this.below.set(name, new Shape())
      this.below.get(name)!.add(tree)
    }
  }

  fits({ branches, isObject }: Tree): boolean {
    if (this.count < MIN_SAMPLES) return true
    const known = [...this.below]
    const lacksField =
      isObject && known.some(([name, { count }]) => count === this.count && !branches.some(([own]) => own === name))
    // If something was seen only once, as with random texts or the keys of a dictionary, more is likely to exist.
    const isOpen = known.some(([, { count }]) => count === 1)
    return !lacksField && branches.every(([name, tree]) => this.below.get(name)?.fits(tree) ?? isOpen)
  }
}
