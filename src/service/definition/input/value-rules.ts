/**
 * Checks each generated input record or request. It must contain its id, by which the verdict finds its side effects.
 * It must not contain the id of another input.
 */
import type { RecordParts } from '../../../../workloads/user/input/record-parts.ts'
import { UnusableValue } from '../../../../workloads/user/input/store-input.ts'
import { showData, toJson } from '../../../../workloads/user/input/stored-data.ts'
import { followsIds } from '../resolve-service.ts'
import type { ServiceDefinition } from '../definition.ts'
import { isText, textOfBytes } from '../feeds/encoded-ids.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'

/**
 * A margin for further ids: more than a plan's bursts and broken records, or all experiments with one process, need.
 */
const SPARE_IDS = 5_000

/**
 * @param generated the parts that come from arbitraries
 * @param whole everything that is sent, or undefined if the default check expects no side effect of it
 * @throws UnusableValue if a generated number happens to be an id, and Error if `id` is missing
 */
export function checkIds(definition: ServiceDefinition, id: number, generated: RecordParts, whole: unknown): void {
  if (!followsIds(definition)) return
  const { records = [0, 0], backlog = 0 } = definition
  const lastId = Math.max(id, FIRST_ID + 3 * records[1] + backlog) + SPARE_IDS
  const other = [...idsIn(toJson(generated, textOfBytes))].find(one => one !== id && one > FIRST_ID && one <= lastId)
  if (other !== undefined) throw new UnusableValue(`it contains ${other}, which may be the id of another record`)
  if (whole === undefined) return
  // Bytes may hold the id in any encoding.
  if (!idsIn(toJson(whole, bytes => (isText(bytes) ? textOfBytes(bytes) : id))).has(id))
    throw new Error(
      `${showData(generated)} lacks its id ${id}; ` + 'put the id into the data or a header, or set `checked: false`',
    )
}
