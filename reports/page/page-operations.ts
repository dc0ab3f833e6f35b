/** Pairs the invocations of a history with their completions, for the HTML report. */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { PageOperation } from './page-data.ts'
import { cut, epochsText, valueText } from './value-text.ts'

type Open = { -readonly [K in keyof PageOperation]: PageOperation[K] }

/** For these operations, null is a meaningful result and is shown. */
const ASKS: ReadonlySet<string> = new Set(['read', 'dequeue', 'fetch'])

export function pageOperations(history: Iterable<Operation>, findings: readonly Finding[]): PageOperation[] {
  const operations = new OperationList(partsIn(findings))
  for (const operation of history) operations.add(operation)
  return operations.finish()
}

export interface ListOptions {
  /**
   * Decides whether to keep an operation with these invocation and completion indices, which are equal if it never
   * completed. By default all operations are kept.
   */
  readonly isKept?: (invoked: number, completed: number) => boolean
  /** The default is the recorded time. */
  readonly timeOf?: (operation: Operation) => number
}

/** Consumes a history event by event, and keeps only the display text of each value. */
export class OperationList {
  readonly #parts: Parts
  readonly #isKept: NonNullable<ListOptions['isKept']>
  readonly #timeOf: NonNullable<ListOptions['timeOf']>
  readonly #open = new Map<Operation['process'], Operation>()
  readonly #operations: PageOperation[] = []

  constructor(parts: Parts, { isKept = () => true, timeOf = ({ time }) => time }: ListOptions = {}) {
    this.#parts = parts
    this.#isKept = isKept
    this.#timeOf = timeOf
  }

  add(operation: Operation): void {
    const { process, type } = operation
    if (process === 'nemesis') return
    const invocation = this.#open.get(process)
    if (type === 'invoke') {
      if (invocation !== undefined) this.#keepOpen(invocation)
      this.#open.set(process, operation)
    } else if (invocation !== undefined) {
      this.#open.delete(process)
      if (this.#isKept(invocation.index, operation.index)) this.#operations.push(this.#completed(invocation, operation))
    }
  }

  /** All operations in order of their invocations. */
  finish(): PageOperation[] {
    for (const invocation of this.#open.values()) this.#keepOpen(invocation)
    this.#open.clear()
    return this.#operations.sort((a, b) => a.index - b.index)
  }

  #keepOpen(invocation: Operation): void {
    if (this.#isKept(invocation.index, invocation.index)) this.#operations.push(this.#begun(invocation))
  }

  #completed(invocation: Operation, completion: Operation): PageOperation {
    const begun = this.#begun(invocation)
    begun.to = this.#timeOf(completion)
    begun.outcome = completion.type as PageOperation['outcome']
    begun.result = resultOf(invocation, completion)
    // Steps of a finding may name the completion.
    if (begun.part === 'none' && this.#parts.evidence.has(completion.index)) begun.part = 'evidence'
    return begun
  }

  #begun(invocation: Operation): Open {
    const { index, node, process, f, value, source } = invocation
    const { impossible, evidence, order } = this.#parts
    return {
      index,
      from: this.#timeOf(invocation),
      to: null,
      host: node ?? '',
      process: String(process),
      f,
      outcome: 'info',
      value: valueText(value),
      result: '',
      part: impossible.has(index) ? 'impossible' : evidence.has(index) ? 'evidence' : 'none',
      order: order.get(index) ?? null,
      source: typeof source === 'string' ? source : null,
    }
  }
}

function resultOf(invocation: Operation, { type, f, value, error }: Operation): string {
  if (type === 'ok' && f === 'leader-epochs') return epochsText(value)
  if (type === 'ok') return value === null && invocation.value === null && ASKS.has(f) ? 'null' : valueText(value)
  return error === undefined ? '' : cut([typeof error === 'string' ? error : JSON.stringify(error)])
}

/** The roles of operations in the findings, by invocation index. `evidence` may also contain completion indices. */
export interface Parts {
  readonly evidence: ReadonlySet<number>
  readonly impossible: ReadonlySet<number>
  /** Position in an order that explains the operations. */
  readonly order: ReadonlyMap<number, number>
}

export function partsIn(findings: readonly Finding[]): Parts {
  const evidence = new Set<number>()
  const impossible = new Set<number>()
  const order = new Map<number, number>()
  for (const finding of findings) {
    for (const { operation } of finding.steps) if (operation !== undefined) evidence.add(operation)
    const given = evidenceOf(finding)
    const index = given.impossible?.index
    if (typeof index !== 'number') continue
    impossible.add(index)
    for (const one of given.against ?? []) if (one.index !== undefined) evidence.add(one.index)
    const { length = 0, end = [] } = given.prefix ?? {}
    end.forEach((one, place) => order.set(one, length - end.length + place + 1))
  }
  return { evidence, impossible, order }
}
