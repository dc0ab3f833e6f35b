/** Finds the Kafka client libraries that a project has installed, and the compression codecs that they read. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { COMPRESSION_TYPES, type CompressionType } from '../../../base/compression-type.ts'
import { decodeLeniently } from '../../../base/files/file-text.ts'
import type { InstalledClient } from '../../record/traffic-record.ts'

/** Returns the codecs that a client can read, given the entry file of the program that loads it. */
const CODECS: Readonly<Record<InstalledClient['name'], (entry: string) => readonly CompressionType[]>> = {
  kafkajs: entry =>
    ['kafkajs-snappy', 'snappyjs'].every(name => versionOf(name, entry) !== undefined)
      ? ['none', 'gzip', 'snappy']
      : ['none', 'gzip'],
  '@platformatic/kafka': codecsOfPlatformatic,
  '@confluentinc/kafka-javascript': () => COMPRESSION_TYPES,
  'node-rdkafka': () => COMPRESSION_TYPES,
}

/** The error of @platformatic/kafka at a marker that it does not expect. */
const AT_ABORT_MARKER = /Cannot set properties of undefined \(setting '1'\)/
export const showsAbortMarker = (line: string): boolean => AT_ABORT_MARKER.test(line)

/** The error of @platformatic/kafka when it gives up a request. */
export const showsTimeout = (line: string): boolean => line.includes('Request timed out')

/** The clients that a program can load, as Node looks for them. */
export function installedFor(entry: string): readonly InstalledClient[] {
  return (Object.keys(CODECS) as InstalledClient['name'][]).flatMap(name => {
    const version = versionOf(name, entry)
    return version === undefined ? [] : [{ name, version }]
  })
}

function versionOf(name: string, entry: string): string | undefined {
  const text = readInstalled(join(name, 'package.json'), entry)
  return text === undefined ? undefined : ((JSON.parse(text) as { readonly version?: string }).version ?? '')
}

/** @param path a path relative to `node_modules` */
function readInstalled(path: string, entry: string): string | undefined {
  for (let folder = dirname(entry); ; folder = dirname(folder)) {
    const file = join(folder, 'node_modules', path)
    if (existsSync(file)) return decodeLeniently(readFileSync(file))
    if (folder === dirname(folder)) return undefined
  }
}

/**
 * Java's producers and brokers write snappy with xerial framing, which older versions cannot read (their issue 282).
 */
function codecsOfPlatformatic(entry: string): readonly CompressionType[] {
  if (versionOf('@platformatic/wasm-utils', entry) === undefined) return ['none', 'gzip']
  const source = readInstalled('@platformatic/kafka/dist/protocol/compression.js', entry) ?? ''
  return /xerial/i.test(source) ? ['none', 'gzip', 'snappy', 'lz4'] : ['none', 'gzip', 'lz4']
}

/** Codecs that all clients of these programs can read. */
export function readableCodecs(entries: readonly string[]): readonly CompressionType[] {
  const readable = entries.flatMap(entry => installedFor(entry).map(({ name }) => CODECS[name](entry)))
  const [first, ...others] = readable
  return first === undefined ? ['none', 'gzip'] : first.filter(codec => others.every(one => one.includes(codec)))
}
