import { afterEach, describe, expect, it } from 'vitest'
import { Future, type Task } from '../../../src/base/task.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Simulation } from '../../../src/simulator/kernel/simulation.ts'
import { world } from './world.ts'

const tickCallback: unknown = Reflect.get(process, '_tickCallback')
afterEach(() => {
  Reflect.set(process, '_tickCallback', tickCallback)
})

async function chain(length: number): Promise<void> {
  for (let i = 0; i < length; i++) await Promise.resolve()
}

/** Runs two user scripts that sleep in virtual time, and await long chains of promises in between. */
async function run(log: string[]): Promise<Simulation> {
  const simulation = world(['node', 'other'])
  const { edge } = simulation
  const script = (env: Env, gap: number) => async (): Promise<string> => {
    for (let i = 0; i < 3; i++) {
      await chain(50)
      await edge.toPromise(env.sleep(gap), env)
      await chain(50)
      log.push(`${simulation.now} ${env.node}`)
      env.disk.open('x').append(new Uint8Array([i]))
    }
    return 'done'
  }
  function* main(env: Env, gap: number): Task<void> {
    const outcome = yield* edge.wrap(script(env, gap)).wait()
    log.push(`${simulation.now} ${env.node} ${outcome}`)
  }
  simulation.machine('node').start(env => env.spawn('main', main(env, 10)))
  simulation.machine('other').start(env => env.spawn('main', main(env, 15)))
  await simulation.runAsync(1_000)
  expect(simulation.now).toBe(1_000)
  expect(edge.pending).toBe(0)
  return simulation
}

describe('async code at the edge', () => {
  it.each(['a drain', 'hops'])('runs to quiescence after each event, by %s', async way => {
    if (way === 'hops') Reflect.set(process, '_tickCallback', undefined)
    const log: string[] = []
    const first = await run(log)
    expect(log).toEqual([
      '10 node',
      '15 other',
      '20 node',
      '30 other',
      '30 node',
      '30 node done',
      '45 other',
      '45 other done',
    ])
    expect((await run([])).digest.events).toBe(first.digest.events)
  })

  it('gets failures as rejections, and its own failures into the future', async () => {
    const simulation = world(['node'])
    const { edge } = simulation
    let outcome = new Future<void>()
    simulation.machine('node').start(env => {
      outcome = edge.wrap(async () => {
        await edge
          .toPromise(
            edge.wrap(() => Promise.reject(new Error('inner'))),
            env,
          )
          .catch((error: unknown) => {
            throw new Error(`outer after ${String(error)}`)
          })
      })
    })
    await simulation.runAsync(10)
    expect(() => outcome.result()).toThrow('outer after Error: inner')
  })

  it('takes time when it asks in a loop and is answered at once', async () => {
    const simulation = world(['node'])
    const { edge } = simulation
    let asked = 0
    simulation.machine('node').start(env => {
      edge.wrap(async () => {
        for (;;) {
          await edge.toPromise(Future.completed(undefined), env)
          asked++
        }
      })
    })
    await simulation.runAsync(1_000_000)
    expect(simulation.now).toBe(1_000_000)
    expect(asked).toBeGreaterThan(5_000)
  })

  it('gets results of work outside one after the other, in the order of the calls', async () => {
    const simulation = world(['node'])
    const { edge } = simulation
    const log: string[] = []
    const work = (name: string, realMs: number) => async (): Promise<void> => {
      // oxlint-disable-next-line no-restricted-globals
      await edge.hold(new Promise(resolve => void setTimeout(resolve, realMs)))
      log.push(`${name} begins`)
      await chain(50)
      log.push(`${name} ends at ${simulation.now}`)
    }
    simulation.machine('node').start(() => {
      edge.wrap(work('slow', 20))
      edge.wrap(work('quick', 0))
    })
    await simulation.runAsync(10)
    expect(log).toEqual(['slow begins', 'slow ends at 0', 'quick begins', 'quick ends at 0'])
  })

  it('rejects with what a harness callback threw', async () => {
    const simulation = world(['node'])
    simulation.schedule(1, () => {
      throw new Error('harness')
    })
    await expect(simulation.runAsync(10)).rejects.toThrow('harness')
  })
})
