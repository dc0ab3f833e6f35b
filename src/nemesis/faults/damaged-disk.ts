/**
 * Damage on the medium of a disk. Kafka never repairs it by itself, so the fault ends with an empty replacement disk;
 * until then the broker counts as one that has lost data. Kafka notices damage of the bytes that the CRC of a batch
 * covers when it reads the batch. It serves damage of the other fields (offset, length, leader epoch) and batches in
 * the wrong place unnoticed, so such damage occurs only beyond the survivability budget (`--beyond-budget`): the number
 * of brokers that may fail at a time before the guarantees no longer hold.
 *
 * The same holds for the logs and snapshots of a ZooKeeper server, whose records count as batches here. It may be unable
 * to start again, so all others must serve, and its disk is replaced only when they have its writes (replace-disk.ts).
 *
 * All choices of a fault come from its `pick`: `mix(pick, n)` is the n-th number derived from it.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { below, mix } from '../../base/random.ts'
import type { Micros } from '../../base/time.ts'
import { pick } from '../draw-fields.ts'
import type { DiskPort } from '../ports.ts'
import { targetSchema, partitionOf, type Target } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, ONE_LOSS } from './define-fault.ts'
import { type FaultOutcome, refuse, type InjectionContext } from './injection.ts'

const RETRY_US = 10_000
const SIGN_BIT = 7

const replaced = (durationUs: Micros): string => `the disk is replaced after ${duration(durationUs)}`

const fields = { target: targetSchema, pick: count, durationUs: count }
/** `inLength`: the bit is the sign of the length of the newest batch. No CRC covers it, but brokers notice it. */
const bitFlipFields = { ...fields, covered: z.boolean(), inLength: z.optional(z.boolean()) }

export const bitFlip = defineFault('bit-flip', bitFlipFields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary:
    'one bit of a stored batch changes, until the disk is replaced; what the CRC does not cover, ' +
    'except a negative length, only beyond the budget',
  describe: ({ covered, inLength, durationUs }, { target }) => {
    const where = inLength === true ? 'in the length of a batch' : `${covered ? 'under a' : 'outside any'} CRC`
    return `a bit flips on the disk of ${target} ${where}; ${replaced(durationUs)}`
  },

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.broker(), covered: fc.boolean(), pick, durationUs: sources.outageUs() }),

  inject: (context, action) => {
    const isNoticed = action.inLength === true || action.covered
    return damageDisk(context, action, isNoticed, ({ bytes, batches, batch, layout }) => {
      if (action.inLength === true) return flipped(bytes, batches.at(-1)!.start + layout.lengthAt, SIGN_BIT)
      const [from, to] = action.covered ? [layout.coveredFrom, batch.end - batch.start] : layout.uncovered
      const position = batch.start + from + below(mix(action.pick, 2) >>> 0, to - from)
      return flipped(bytes, position, mix(action.pick, 3) & 7)
    })
  },
  cost: () => ONE_LOSS,
})

export const misdirectedWrite = defineFault('misdirected-write', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'a valid batch overwrites another one, until the disk is replaced; only beyond the budget',
  describe: ({ durationUs }, { target }) =>
    `a batch on the disk of ${target} is overwritten by another one; ${replaced(durationUs)}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick, durationUs: sources.outageUs() }),

  inject: (context, action) =>
    damageDisk(context, action, false, ({ bytes, batches, batch }) => {
      const { start } = batches[(mix(action.pick, 4) >>> 0) % batches.length]!
      if (start === batch.start) return undefined
      const end = Math.min(batch.end, batch.start + bytes.length - start)
      return {
        position: start,
        bytes: bytes.slice(batch.start, end),
        where: `: the batch at ${batch.start} over the one at ${start}`,
      }
    }),
  cost: () => ONE_LOSS,
})

export const badSector = defineFault('bad-sector', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'a log file cannot be read any more (latent sector error), until the disk is replaced',
  describe: ({ durationUs }, { target }) =>
    `a log file on the disk of ${target} becomes unreadable; ${replaced(durationUs)}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick, durationUs: sources.outageUs() }),

  inject: (context, action) => damageDisk(context, action, true, () => 'unreadable'),
  cost: () => ONE_LOSS,
})

interface Action {
  readonly target: Target
  readonly pick: number
  readonly inLength?: boolean
}

interface Batch {
  readonly start: number
  readonly end: number
}

/** The content of a log file, and the batch in it that the fault has picked. */
interface Stored {
  readonly layout: Layout
  readonly bytes: Uint8Array
  readonly batches: readonly Batch[]
  readonly batch: Batch
}

type Damage = { readonly position: number; readonly bytes: Uint8Array; readonly where: string } | 'unreadable'

function flipped(bytes: Uint8Array, position: number, bit: number): Damage {
  return { position, bytes: Uint8Array.of(bytes[position]! ^ (1 << bit)), where: ` at ${position}` }
}

/**
 * `isNoticed`: Kafka notices the damage when it reads the file. Other damage makes the whole file unreadable if the
 * file system has checksums (`--fix served-beyond-crc`).
 */
function damageDisk(
  context: InjectionContext<'process' | 'disks'>,
  action: Action,
  isNoticed: boolean,
  damageOf: (stored: Stored) => Damage | undefined,
): FaultOutcome {
  const { world, survival } = context
  const host = context.runningHost(action.target)
  if (context.view.voters.has(host)) refuse('a quorum voter keeps its disk')
  const { ensemble } = context.view
  const isInEnsemble = ensemble.hosts.includes(host)
  const isSpare =
    isInEnsemble && ensemble.isRedundant(host) && survival.damagedServers.size === 0 && !context.hasPermanentFaults
  if ((!isNoticed || (isInEnsemble && !isSpare)) && !survival.isBeyond) refuse('beyond the survivability budget')
  context.requireBudget([host])
  const { disk, path } = pickFile(context, host, action) ?? refuse('nothing is stored there yet')
  const stored =
    pickBatch(disk.read(path), isInEnsemble ? ZOOKEEPER : KAFKA, action.pick) ?? refuse('nothing is stored there yet')
  const damage = damageOf(stored) ?? refuse('nothing is stored there yet')
  if (damage === 'unreadable' || (world.checksFiles && !isNoticed)) disk.spoil(path)
  else disk.damage(path, damage.position, damage.bytes)
  if (!isNoticed && isInEnsemble) world.observeDamage(host)
  else if (!isNoticed) world.observeDamage(host, ...partitionAt(path))
  survival.damaged(host)
  const name = `${host} (${path}${damage === 'unreadable' ? ' cannot be read' : damage.where})`
  return {
    hosts: [host],
    name,
    recordedName: name,
    heal: () => replaceMedium(context, host, disk.id, () => !isSpare || ensemble.isReplaceable(host)),
  }
}

/** Replaces the damaged disk, unless another fault has done so already: the data on the new disk may be needed. */
function replaceMedium(
  context: InjectionContext<'process' | 'disks'>,
  host: string,
  damagedId: string,
  isSafe: () => boolean,
): void {
  const machine = context.world.process(host)
  if (!context.world.disks(host).some(({ id }) => id === damagedId)) return
  if (!isSafe()) return void context.world.schedule(RETRY_US, () => replaceMedium(context, host, damagedId, isSafe))
  if (machine.isPaused) machine.resume()
  machine.crashProcess()
  machine.replaceDisk()
  context.survival.replaced(host)
  context.world.schedule(1_000, () => context.revive(host))
}

const OF_ZOOKEEPER = /version-2\/(log|snapshot)\.[\da-f]+$/

interface LogFile {
  readonly disk: DiskPort
  readonly path: string
}

/** A log file of the target's partition on that host; if there is none, a log file of any partition. */
function pickFile(context: InjectionContext<'disks'>, host: string, action: Action): LogFile | undefined {
  const { topic, partition } = partitionOf(action.target, context.view)
  const all = context.world
    .disks(host)
    .flatMap(disk => disk.files().map(path => ({ disk, path })))
    .filter(({ path }) => (path.endsWith('.log') && !path.includes('__cluster_metadata')) || OF_ZOOKEEPER.test(path))
  const own = all.filter(({ path }) => path.includes(`/${topic}-${partition}/`))
  if (action.inLength === true) return own.at(-1)
  const files = own.length > 0 ? own : all
  return files[action.pick % Math.max(1, files.length)]
}

/** The partition of a log file. The folder of a log that is moved or deleted has a suffix. */
function partitionAt(path: string): [topic: string, partition: number] {
  const [, topic, partition] = /([^/]+)-(\d+)(?:\.[^/]*)?\/[^/]*$/.exec(path)!
  return [topic!, Number(partition)]
}

function pickBatch(bytes: Uint8Array, layout: Layout, chosen: number): Stored | undefined {
  const batches = batchesIn(bytes, layout)
  // Half of the time one of the newest, which followers and consumers may not have fetched yet.
  const among = (chosen & 1) === 0 ? batches : batches.slice(-3)
  const batch = among[(mix(chosen, 1) >>> 0) % Math.max(1, among.length)]
  return batch === undefined ? undefined : { layout, bytes, batches, batch }
}

/** Positions in a batch. */
interface Layout {
  /** The length counts from its own end. */
  readonly lengthAt: number
  /** From here on the checksum notices a change. */
  readonly coveredFrom: number
  readonly uncovered: readonly [from: number, to: number]
}

/** A record batch v2, and a record of src/kafka/zookeeper/ensemble/server/data-files.ts. */
const KAFKA: Layout = { lengthAt: 8, coveredFrom: 17, uncovered: [0, 17] }
const ZOOKEEPER: Layout = { lengthAt: 4, coveredFrom: 8, uncovered: [4, 8] }

/** The whole record batches of a log file. */
function batchesIn(bytes: Uint8Array, { lengthAt, coveredFrom }: Layout): readonly Batch[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const batches: Batch[] = []
  const lengthEnd = lengthAt + 4
  let start = 0
  while (start + lengthEnd <= bytes.length) {
    const end = start + lengthEnd + view.getInt32(start + lengthAt)
    if (end <= start + coveredFrom || end > bytes.length) break
    batches.push({ start, end })
    start = end
  }
  return batches
}
