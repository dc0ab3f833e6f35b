/**
 * The names of sinks, such as `table bills`. They are identifiers, not prose: users write them in `times`, and
 * reporters print them in JSON, so their form cannot change.
 */
const PREFIXES = ['topic', 'table', 'collection', 'key', 'file'] as const

type Prefix = (typeof PREFIXES)[number]

export interface SinkName {
  /** An HTTP call has no prefix. */
  readonly kind: Prefix | 'call'
  readonly name: string
}

export const sinkName = (kind: Prefix, name: string): string => `${kind} ${name}`

export function parseSink(sink: string): SinkName {
  const kind = PREFIXES.find(prefix => sink.startsWith(sinkName(prefix, '')))
  return kind === undefined ? { kind: 'call', name: sink } : { kind, name: sink.slice(kind.length + 1) }
}

/** A write names its table without file, schema or quotes: `table shop."Bills" in a.db` is `bills`. */
function comparable(sink: string): string {
  const { kind, name } = parseSink(sink)
  const isTable = kind === 'table' || kind === 'collection'
  if (!isTable) return sink.toLowerCase()
  const qualified = name.replace(/ (?:in |\().*/, '').replace(/["`[\]]/g, '')
  return sinkName('table', qualified.slice(qualified.lastIndexOf('.') + 1)).toLowerCase()
}

export const isSameSink = (one: string, other: string): boolean => comparable(one) === comparable(other)

/** Returns the host of a call, as in `host pay.example`. Any other sink is returned as it is. */
export const hostOf = (sink: string): string => sink.replace(/^[A-Z-]+ \w+:\/\/(?:[^/]*@)?([^/]*).*/is, 'host $1')
