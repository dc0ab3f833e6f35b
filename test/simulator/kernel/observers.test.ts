/** Tests that each observation reaches the observers of its kind, and the observers of all kinds. */
import { describe, expect, it } from 'vitest'
import type { Observer } from '../../../src/simulator/api/observation.ts'
import { connected, Recorder, request, world } from './world.ts'

class Marks extends Recorder implements Observer {
  wants(kind: string): boolean {
    return kind === 'mark'
  }
}

describe('an observer', () => {
  it('sees everything unless it says what it wants', () => {
    const all = new Recorder()
    const marks = new Marks()
    const simulation = world(['client', 'server'], { observers: [marks, all] })
    const { client, clientEnv } = connected(simulation, [])
    clientEnv.observe({ kind: 'mark', name: 'here' })
    client.send(request('hello'))
    expect(marks.seen.map(({ event }) => event.kind)).toEqual(['mark'])
    expect(all.kinds('mark')).toHaveLength(1)
    expect(all.kinds('request-sent')).toHaveLength(1)
  })
})
