/**
 * Replaces the addresses of brokers in responses. Inside the simulation a broker is reached by its host name at port
 * 9092; a client outside needs the address at which the broker's port is open (advertised.listeners).
 */
import { apiDescription } from '../protocol/api-keys.ts'
import { messageTable } from '../protocol/codec.ts'
import type { FieldTable, MessageTable } from '../protocol/schema.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/** Undefined for a node that clients cannot reach, such as a controller. */
export type AddressOf = (nodeId: number) => Address | undefined

type Fields = Readonly<Record<string, unknown>>

/** Where a message, or a part of it, has addresses. */
interface Places {
  /** The field with the id of the node whose `host` and `port` stand beside it. */
  readonly id: string | undefined
  /** Lists and structures with addresses in them, by field. */
  readonly below: readonly (readonly [field: string, places: Places])[]
}

const placesOf = new Map<number, Places | undefined>()

export function withAddresses(apiKey: number, body: object, addressOf: AddressOf): object {
  if (!placesOf.has(apiKey)) {
    const table = messageTable(apiDescription(apiKey).response)
    placesOf.set(apiKey, findPlaces(table, table.fields))
  }
  const places = placesOf.get(apiKey)
  return places === undefined ? body : readdress(body as Fields, places, addressOf)
}

/** Kafka names a node by its id, with its host and port: fields of these names in one structure. */
function findPlaces(table: MessageTable, fields: readonly FieldTable[]): Places | undefined {
  const names = fields.map(({ name }) => name)
  const id = names.includes('host') && names.includes('port') ? names.find(isNodeId) : undefined
  const below = fields.flatMap(({ name, type }) => {
    const struct = table.structs[type.replace('[]', '')]
    const places = struct === undefined ? undefined : findPlaces(table, struct)
    return places === undefined ? [] : [[name, places] as const]
  })
  return id === undefined && below.length === 0 ? undefined : { id, below }
}

const isNodeId = (name: string): boolean => name === 'nodeId' || name === 'brokerId'

function readdress(part: Fields, { id, below }: Places, addressOf: AddressOf): Fields {
  const address = id === undefined || part['host'] === undefined ? undefined : addressOf(Number(part[id]))
  const changed: Record<string, unknown> = { ...part, ...address }
  for (const [name, places] of below) {
    const value = part[name]
    if (Array.isArray(value)) changed[name] = value.map((element: Fields) => readdress(element, places, addressOf))
    else if (typeof value === 'object' && value !== null) changed[name] = readdress(value as Fields, places, addressOf)
  }
  return changed
}
