/** A real Redis behind a machine of a small simulation, and clients that speak RESP to it. */
import type { Env } from '../../../../src/simulator/api/env.ts'
import { type Chunk, chunkFrame } from '../../../../src/simulator/api/network.ts'
import { objectFrameCodec } from '../../../../src/kafka/protocol/frame-codec.ts'
import { REDIS } from '../../../../src/service/databases/redis/redis-engine.ts'
import * as resp from '../../../../src/service/databases/redis/resp.ts'
import { findProgram } from '../../../../src/service/databases/stores/find-program.ts'
import { Framer } from '../../../../src/service/databases/stores/framer.ts'
import { StoreMachine } from '../../../../src/service/databases/stores/store-machine.ts'
import type { RedisDefinition } from '../../../../src/service/definition/definition.ts'
import { Simulation } from '../../../../src/simulator/kernel/simulation.ts'
import { newServiceState } from '../../records.ts'

export const redisProgram = () => findProgram('redis', REDIS.program, undefined, '.')
export const startRedis = () => REDIS.start(redisProgram())
export const EPOCH_MS = 1_800_000_000_000

export class World {
  readonly simulation: Simulation
  /** Of the engine, such as refusals. */
  readonly errors: unknown[] = []
  readonly runState = newServiceState()
  private readonly server: ReturnType<typeof startRedis>
  private clients = 0

  constructor(server: ReturnType<typeof startRedis>, definition: RedisDefinition = {}, rootKey = 1) {
    this.server = server
    this.simulation = new Simulation({
      rootKey,
      codec: objectFrameCodec,
      network: { kind: 'constant', minUs: 10, maxUs: 10 },
      disk: { fsyncMinUs: 100, fsyncMaxUs: 100 },
      interleaving: { kind: 'off', probability: 0, depth: 0 },
      // A power loss takes all that is not synced.
      choices: { mode: 'explicit', fired: [{ key: 'lossy:redis:redis/appendonly.aof:1', value: 0 }] },
      defects: new Set(),
      fixes: new Set(),
      buggify: new Set(),
      observers: [],
      epochMs: EPOCH_MS,
      connectionsTimeOut: false,
    })
    server.reset(definition, undefined)
    this.simulation.addMachine('redis')
    this.start(true)
  }

  start(isFirst = false): void {
    const guarded = (work: () => void): void => {
      try {
        work()
      } catch (error) {
        this.errors.push(error)
      }
    }
    const serve = (env: Env) =>
      this.server.serve(new StoreMachine({ store: 'redis', env, runState: this.runState, isFirst, guarded }))
    this.simulation.machine('redis').start(serve)
    this.pass(1)
  }

  pass(ms: number): void {
    this.simulation.run(this.simulation.now + ms * 1_000)
  }

  connect() {
    const host = `client-${++this.clients}`
    const framer = new Framer(resp.endOfReply)
    let write = (_: Buffer): void => {}
    this.simulation.addMachine(host)
    this.simulation.machine(host).start(env => {
      const connection = env.network.connect('redis', 6379)
      connection.onFrame = ({ body }) => framer.push((body as Chunk).bytes)
      write = bytes => void env.timer(0, () => connection.send(chunkFrame(bytes)))
    })
    this.pass(1)
    const take = (): Buffer[] => [framer.next() ?? []].flat().flatMap(one => [one, ...take()])
    const plain = (all: readonly Buffer[]) => all.map(one => resp.plainOf(resp.parseReply(one)))
    /** Takes a millisecond. */
    const raw = (line: string | resp.Command): Buffer[] => {
      write(resp.toBytes(resp.encodeCommand(typeof line === 'string' ? resp.wordsOf(line) : line)))
      this.pass(1)
      return take()
    }
    return Object.assign((line: string | resp.Command) => plain(raw(line))[0], { raw, received: () => plain(take()) })
  }
}
