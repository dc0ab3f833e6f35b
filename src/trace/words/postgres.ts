/** What the PostgreSQL of a service does for its clients. */
import type { PostgresObservation } from '../../env/observations/postgres.ts'
import { label, shown, shownWithin, type WordsFor } from './phrases.ts'

const LONGEST_SQL = 160

function localCommit(phase: 'written' | 'committed') {
  const text = phase === 'written' ? 'has written to SQLite, and not yet committed' : 'has committed to SQLite'
  return { kind: 'database', weight: 0, text, label: phase === 'written' ? 'has written' : 'has committed' } as const
}

export const POSTGRES_WORDS: WordsFor<PostgresObservation> = {
  'database-statement': ({ client, sql, result }) => ({
    kind: 'database',
    weight: 1,
    text: `runs for ${client}: ${shownWithin(sql.replaceAll(/\s+/g, ' ').trim(), LONGEST_SQL)} (${shown(result)})`,
    label: label(`${client}: ${shown(sql)}`, 'runs a statement'),
    about: [client],
  }),
  'database-commit': ({ client, phase }) =>
    phase === 'written' || phase === 'committed'
      ? localCommit(phase)
      : {
          kind: 'database',
          weight: 0,
          text:
            phase === 'begun'
              ? `begins to commit for ${client}`
              : `has committed for ${client}, and is about to say so`,
          label: phase === 'begun' ? 'begins to commit' : 'has committed',
          about: [client],
        },
}
