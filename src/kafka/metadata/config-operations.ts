/** The operations of IncrementalAlterConfigs on one setting (ConfigurationControlManager, ConfigAdminManager). */
import type { ConfigKey } from '../../config/settings/config-key.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'

/** Ids of AlterConfigOp.OpType. */
export const ConfigOperation = { Set: 0, Delete: 1, Append: 2, Subtract: 3 } as const

export interface ConfigChange {
  readonly name: string
  readonly configOperation: number
  readonly value: string | null
}

/**
 * Returns the new value; null: none. Append and subtract work on lists. `current`: undefined if the setting has its
 * default.
 * @param by a broker compares appended items only with the former ones, so it keeps repeats among them
 * @throws ApiError
 */
export function changedValue(
  { name, configOperation, value }: ConfigChange,
  key: ConfigKey | undefined,
  current: string | undefined,
  by: 'broker' | 'controller' = 'controller',
): string | null {
  if (configOperation === ConfigOperation.Delete) return null
  if (value === null) throw new ApiError(ErrorCode.INVALID_REQUEST, `Null value not supported for : ${name}`)
  if (configOperation === ConfigOperation.Set) return value
  if (configOperation !== ConfigOperation.Append && configOperation !== ConfigOperation.Subtract)
    throw new ApiError(ErrorCode.INVALID_REQUEST, `Unknown operations type ${configOperation}`)
  const isAppended = configOperation === ConfigOperation.Append
  if (key?.type !== 'list') {
    const verb = isAppended ? 'APPEND to' : 'SUBTRACT from'
    throw new ApiError(ErrorCode.INVALID_CONFIG, `Can't ${verb} key ${name} because its type is not LIST.`)
  }
  const items = partsOf(current ?? key.standard ?? '').filter(item => item !== '')
  const known = by === 'broker' ? [...items] : items
  for (const item of partsOf(value)) {
    if (isAppended && !known.includes(item)) items.push(item)
    if (!isAppended && items.includes(item)) items.splice(items.indexOf(item), 1)
  }
  return items.join(',')
}

/** Splits as Java does: spaces stay, empty parts at the end go, and an empty text is one empty part. */
function partsOf(list: string): string[] {
  const parts = list.split(',')
  while (list !== '' && parts.at(-1) === '') parts.pop()
  return parts
}
