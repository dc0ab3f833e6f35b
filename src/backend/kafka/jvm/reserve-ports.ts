/** Chooses ports for JVMs, which open them seconds later, and again after each restart. */
import { createServer } from 'node:net'
import { TrialError } from '../../../base/trial-error.ts'
import { LOOPBACK } from './jvm-group.ts'

/** This range lies below the ephemeral ports and those of `trial serve`. */
const FIRST = 10_000
const COUNT = 10_000

/** A random start keeps concurrent processes apart, and counting upwards avoids reusing a port soon. */
let next = Math.floor(Math.random() * COUNT)

export async function reservePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === COUNT) throw new TrialError('usage', `there are no ${count} free ports from ${FIRST} on`)
    const port = FIRST + (next++ % COUNT)
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

const isFree = (port: number): Promise<boolean> =>
  new Promise(resolve => {
    const server = createServer().on('error', () => resolve(false))
    server.listen(port, LOOPBACK, () => server.close(() => resolve(true)))
  })
