/** What the PostgreSQL of a service does for its clients. */
import { accessOf } from '../../../src/base/sql/classify.ts'
import type { PostgresObservation } from '../../../src/simulator/api/observations/postgres.ts'
import { shown, shownWithin, type WordsFor } from './phrases.ts'
import { sqlLabel } from './services.ts'

const LONGEST_SQL = 160

export const POSTGRES_WORDS: WordsFor<PostgresObservation> = {
  'database-statement': ({ client, sql, result }) => ({
    kind: 'database',
    weight: 1,
    text: `runs for ${client}: ${shownWithin(sql.replaceAll(/\s+/g, ' ').trim(), LONGEST_SQL)} (${shown(result)})`,
    label: sqlLabel(accessOf(sql)),
    about: [client],
  }),
  'database-commit': ({ client, phase }) => ({ kind: 'database', weight: 0, ...commitWords(phase, client) }),
}

function commitWords(phase: 'begun' | 'durable' | 'leased' | 'written' | 'committed', client: string) {
  switch (phase) {
    case 'begun':
      return { text: `begins to commit for ${client}`, label: 'begins to commit', about: [client] }
    case 'durable':
      return { text: `has committed for ${client}, and is about to say so`, label: 'has committed', about: [client] }
    case 'leased':
      return { text: `has written a key for ${client} that expires soon`, label: 'gives a lease', about: [client] }
    case 'written':
      return { text: 'has written to SQLite, and not yet committed', label: 'has written' }
    case 'committed':
      return { text: 'has committed to SQLite', label: 'has committed' }
  }
}
