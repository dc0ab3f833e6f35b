/**
 * `unique-ids`: `generate` never returns the same id twice (Jepsen's `checker/unique-ids`). An operation without a
 * successful completion returned no id.
 */
import type { Json, Operation } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { EventTable } from '../event-table.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { NumberColumn } from '../number-column.ts'
import { oneByOne } from '../one-by-one.ts'
import { show } from '../show.ts'
import { EventLists } from './event-lists.ts'
import { ValueTable } from '../value-table.ts'
import { unknownFunction } from './recorded-values.ts'
import { ID } from '../result-types.ts'

export const uniqueIdsChecker: Checker = {
  name: 'unique-ids',
  describes: 'each id is generated only once',
  results: { generate: ID },
  checksEachKey: true,
  ...oneByOne(context => new UniqueIdsCheck(context)),
}

class UniqueIdsCheck implements HistoryCheck {
  private readonly context: CheckContext
  private readonly ids = new ValueTable()
  /** By id: the events that returned it. */
  private readonly returned = new EventLists()
  private readonly events = new EventTable()
  /** By event: the process. */
  private readonly processes = new NumberColumn(32)
  /** Numbers of the ids that were generated more than once, in the order in which that happened. */
  private readonly repeated: number[] = []

  constructor(context: CheckContext) {
    this.context = context
  }

  add(operation: Operation): void {
    const { process, f, type, value } = operation
    if (process === 'nemesis') return
    if (f !== 'generate') throw unknownFunction(operation, 'unique-ids', ['generate'])
    if (type !== 'ok') return
    const known = this.ids.size
    const id = this.ids.numberOf(value)
    // `only` finds an event if exactly one has returned the id before. So each id is added at its second return only.
    if (id < known && this.returned.only(id) !== -1) this.repeated.push(id)
    this.returned.add(id, this.events.add(operation))
    this.processes.push(process)
  }

  finish(): CheckResult {
    const found = new FindingCollector('unique-ids', this.context.guarantees)
    for (const number of this.repeated) {
      const id = this.ids.at(number)
      const returned = this.returned.of(number)
      // Undefined: the guarantees in the catalogue apply. The last argument is the rank of the finding: a result shows
      // the ids that were generated most often.
      found.add('duplicate-id', () => this.findingOf(id, returned), undefined, returned.length)
    }
    return found.result()
  }

  private findingOf(id: Json, returned: readonly number[]): FindingBody<'duplicate-id'> {
    return {
      title: `Id ${show(id)} was generated ${returned.length} times.`,
      evidence: { id, operations: returned.map(event => this.events.indexOf(event)) },
      steps: returned
        .slice(0, 4)
        .map(event => this.events.step(event, `Process ${this.processes.at(event)} gets ${show(id)}.`)),
      contradiction: 'No id may be generated twice.',
    }
  }
}
