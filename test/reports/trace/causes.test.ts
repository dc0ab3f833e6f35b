import { describe, expect, it } from 'vitest'
import { Future, Lock, type Task } from '../../../src/base/task.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Connection } from '../../../src/simulator/api/network.ts'
import type { Machine } from '../../../src/simulator/kernel/machine.ts'
import type { Simulation } from '../../../src/simulator/kernel/simulation.ts'
import { causesOf } from './follow-causes.ts'
import { ColumnarTrace, type TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { LATENCY_US, PORT, request, response, textOf, world } from '../../simulator/kernel/world.ts'

/** An event in a few words, such as `server > client re a delivered`. */
function nameOf(event: TraceEvent): string {
  switch (event.type) {
    case 'frame':
      return `${event.from} > ${event.to} ${textOf(event.frame)} ${event.kind}`
    case 'connection':
      return `${event.node} ${event.kind}`
    case 'process':
      return `${event.node} ${event.kind}`
    case 'fsync':
      return `${event.node} fsync`
    case 'choice':
      return event.key.split(':')[0]!
    case 'observation':
      return event.event.kind === 'mark' ? event.event.name : event.event.kind
  }
}

/** The first event of that name, and then its causes, the nearest first. */
function story(trace: ColumnarTrace, name: string): readonly string[] {
  const row = [...trace].findIndex(event => nameOf(event) === name)
  expect(row, `no event '${name}' in:\n${[...trace].map(nameOf).join('\n')}`).toBeGreaterThanOrEqual(0)
  return [row, ...causesOf(trace, row)].map(each => nameOf(trace.at(each)))
}

const mark = (env: Env, name: string): void => void env.observe({ kind: 'mark', name })

/** Two hosts with an open connection. `serve` handles the requests of the client. */
function pair(
  serve: (env: Env, text: string, respond: (text: string) => void) => void,
  options: Parameters<typeof world>[1] = {},
): { trace: ColumnarTrace; simulation: Simulation; env: Env; connection: Connection; server: Machine } {
  const trace = new ColumnarTrace()
  const simulation = world(['server', 'client'], { trace, ...options })
  const server = simulation.machine('server')
  server.start(env =>
    env.network.listen(PORT, connection => {
      connection.onFrame = frame =>
        serve(env, textOf(frame), text => connection.send(response(text, frame.correlationId)))
    }),
  )
  let env!: Env
  let connection!: Connection
  simulation.machine('client').start(clientEnv => {
    env = clientEnv
    connection = env.network.connect('server', PORT)
    connection.onFrame = frame => mark(env, `got ${textOf(frame)}`)
    connection.onClose = () => mark(env, 'lost')
  })
  simulation.run(simulation.now + 3 * LATENCY_US)
  return { trace, simulation, env, connection, server }
}

/** A delivered request, with the events that led to it. */
const REQUEST = ['client > server a delivered', 'client > server a sent']

describe('the cause of', () => {
  it('a response is the request, and that of what follows the response', () => {
    const { trace, simulation, connection } = pair((env, text, respond) => {
      mark(env, 'handles')
      respond(`re ${text}`)
    })
    connection.send(request('a'))
    simulation.run(simulation.now + 3 * LATENCY_US)
    expect(story(trace, 'handles')).toEqual(['handles', ...REQUEST])
    expect(story(trace, 'got re a')).toEqual([
      'got re a',
      'server > client re a delivered',
      'server > client re a sent',
      ...REQUEST,
    ])
  })

  it('what happens after a wait is the event in whose handling the wait began', () => {
    const { trace, simulation, connection } = pair((env, text) => {
      if (text !== 'a') return
      env.timer(2_000, () => mark(env, 'after timer'))
      const file = env.disk.open('log')
      file.append(new Uint8Array(3))
      env.spawn(
        'handler',
        (function* (): Task<void> {
          yield* file.fsync()
          mark(env, 'after fsync')
          yield* env.sleep(3_000).wait()
          mark(env, 'after sleep')
        })(),
      )
    })
    connection.send(request('a'))
    simulation.run(simulation.now + 1_500)
    connection.send(request('b'))
    simulation.run(simulation.now + 10_000)
    for (const name of ['server fsync', 'after timer', 'after fsync', 'after sleep'])
      expect(story(trace, name)).toEqual([name, ...REQUEST])
  })

  it('what a woken task does is the message that completed its future, but not the task that released a lock', () => {
    const future = new Future<void>()
    const lock = new Lock()
    function* awaits(env: Env): Task<void> {
      yield* future.wait()
      mark(env, 'completed')
    }
    function* locks(env: Env, text: string): Task<void> {
      yield* lock.acquire()
      yield* env.sleep(5_000).wait()
      lock.release()
      mark(env, `${text} is done`)
    }
    const { trace, simulation, env, connection } = pair((serverEnv, text) => {
      if (text === 'a') future.complete()
      serverEnv.spawn('locks', locks(serverEnv, text))
    })
    env.spawn('awaits', awaits(env))
    connection.send(request('a'))
    connection.send(request('b'))
    simulation.run(simulation.now + 20_000)
    expect(story(trace, 'completed')).toEqual(['completed', ...REQUEST])
    expect(story(trace, 'b is done')).toEqual(['b is done', 'client > server b delivered', 'client > server b sent'])
  })

  it('what a paused process does later is the message that waited for it', () => {
    const { trace, simulation, connection, server } = pair(env => mark(env, 'handles'))
    server.pause()
    connection.send(request('a'))
    simulation.schedule(5_000, () => server.resume())
    simulation.run(simulation.now + 10_000)
    expect(story(trace, 'handles')).toEqual(['handles', ...REQUEST])
  })

  it('a lost connection is the end of the process, and that of a refused one, too', () => {
    const { trace, simulation, env, connection, server } = pair(() => {})
    server.crashProcess()
    connection.send(request('a'))
    simulation.run(simulation.now + 3 * LATENCY_US)
    expect(story(trace, 'lost')).toEqual(['lost', 'client reset', 'server stopped'])
    expect(story(trace, 'client > server a dropped')).toEqual(['client > server a dropped', 'server stopped'])
    env.network.connect('server', PORT)
    simulation.run(simulation.now + 3 * LATENCY_US)
    expect(story(trace, 'client refused')).toEqual(['client refused', 'server stopped'])
  })

  it('a frame that a random event loses is that event, caused by the sending', () => {
    const choices = { mode: 'explicit', fired: [{ key: 'break:client>server:0:1', value: 0 }] } as const
    const { trace, simulation, connection } = pair(() => {}, { choices })
    connection.send(request('a'))
    simulation.run(simulation.now + 3 * LATENCY_US)
    expect(story(trace, 'client > server a dropped')).toEqual([
      'client > server a dropped',
      'break',
      'client > server a sent',
    ])
    expect(story(trace, 'lost').slice(0, 3)).toEqual(['lost', 'client reset', 'break'])
  })

  it('nothing is a later event', () => {
    const { trace } = pair(() => {})
    expect([...trace].every(({ cause }, row) => cause < row)).toBe(true)
  })
})
