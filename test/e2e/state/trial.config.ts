/** Each program of the check `state` twice: in the simulation, and with the suffix `-command` as a real process. */
import { defineConfig, defineService } from 'kafka-trial'
import { EMPTY_SINKS, PROGRAMS } from './programs.ts'

export default defineConfig({
  workloads: PROGRAMS.flatMap(({ name, service, isCorrect, definition }) => {
    const entry = `./services/${service}.js`
    const args = isCorrect ? ['--correct'] : []
    const common = {
      ...definition,
      postgres: { migrations: `./services/${service}.sql` },
      sinks: process.env[EMPTY_SINKS] ? {} : (definition.sinks ?? {}),
    }
    return [
      defineService({ ...common, name, entry, args }),
      defineService({ ...common, name: `${name}-command`, command: ['node', entry, ...args] }),
    ]
  }),
})
