/** Holds of single messages: what waits, what goes on, and how a hold meets blocked paths and closed connections. */
import { describe, expect, it } from 'vitest'
import { connected, PORT, Recorder, request, response, watch, world } from './world.ts'

const RESPONSES = { from: ['server'], to: ['client'], apiKeys: [0], isResponse: true }

function holding() {
  const recorder = new Recorder()
  const simulation = world(['client', 'server'], { observers: [recorder] })
  const log: string[] = []
  const ends = connected(simulation, log)
  log.length = 0
  const run = (): string[] => {
    simulation.run(simulation.now + 10_000)
    return log.splice(0).map(line => line.slice(line.indexOf(' ') + 1))
  }
  return { ...ends, simulation, recorder, log, run, release: simulation.network.holdNext(RESPONSES) }
}

describe('a hold', () => {
  it('keeps the first fitting frame and those behind it, in order', () => {
    const { client, server, run, release, recorder } = holding()
    client.send(request('question'))
    server.send({ ...response('other API'), apiKey: 1 })
    server.send(response('held'))
    server.send({ ...response('behind'), apiKey: 1 })
    expect(run()).toEqual(['server question', 'client other API'])
    release()
    expect(run()).toEqual(['client held', 'client behind'])
    expect(recorder.kinds('held-message-delivered')).toMatchObject([{ node: 'client', event: { heldUs: 11_000 } }])
  })

  it('leaves other connections between the same hosts alone', () => {
    const { simulation, server, serverEnv, clientEnv, log, run } = holding()
    server.send(response('held'))
    serverEnv.network.listen(PORT + 1, other => other.send(response('free')))
    watch(simulation, 'second', clientEnv.network.connect('server', PORT + 1), log)
    expect(run()).toEqual(['second open', 'second free'])
  })

  it('catches nothing after its end', () => {
    const { server, run, release } = holding()
    release()
    server.send(response('free'))
    expect(run()).toEqual(['client free'])
  })

  it.each(['hold', 'block'])('and a blocked path must both end, the %s first', first => {
    const { simulation, server, run, release } = holding()
    server.send({ ...response('before'), apiKey: 1 })
    server.send(response('held'))
    simulation.network.block('server', 'client')
    expect(run()).toEqual([])
    const unblock = (): void => simulation.network.unblock('server', 'client')
    const [endFirst, endSecond] = first === 'hold' ? [release, unblock] : [unblock, release]
    endFirst()
    expect(run()).toEqual(first === 'hold' ? [] : ['client before'])
    endSecond()
    expect(run()).toEqual(first === 'hold' ? ['client before', 'client held'] : ['client held'])
  })

  it('delivers nothing to a receiver that has given up', () => {
    const { client, server, run, release, recorder } = holding()
    server.send(response('held'))
    client.close()
    run()
    release()
    expect([run(), recorder.kinds('message-held').length, recorder.kinds('held-message-delivered')]).toEqual([
      [],
      1,
      [],
    ])
  })
})
