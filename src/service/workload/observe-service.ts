/**
 * Observes one process of a user's service: what it logs, and what it exchanges with brokers, with the line of its
 * code.
 */
import { POSTGRES_PORT } from '../databases/postgres/server.ts'
import { ObservedService } from '../../wire/tap/service/observed-service.ts'
import type { ConnectionTap } from '../../wire/tap/tap.ts'
import type { ClientContext } from '../../../workloads/contract.ts'
import { pathBelow } from '../../../workloads/user/scripts/user-place.ts'
import { observeSqlite } from '../databases/observed-sqlite.ts'
import { ObservedStatements } from '../databases/observed-statements.ts'
import { noteTopics, REQUESTED_TOPICS } from '../traffic/requested-topics.ts'
import type { Address, ByteTap, CodeLine, OutsideCall, ServiceRuntime } from '../runtime.ts'

/** Characters of a body that traces keep. */
const LONGEST = 1_000

/** @param folder paths of files begin here */
export function observeService(
  runtime: ServiceRuntime,
  { env, logEnds, outside }: Pick<ClientContext, 'env' | 'logEnds' | 'outside'>,
  folder: string,
) {
  const topics = new Map<string, string>()
  const topicOf = (id: string): string | undefined => {
    if (!topics.has(id)) for (const { topicId, topic } of logEnds()) topics.set(topicId, topic)
    return topics.get(id)
  }
  const shown = (line: CodeLine | undefined): string | null =>
    line === undefined ? null : `${pathBelow(folder, line.path)}:${line.line}`
  const line = (call?: RegExp): string | null => shown(runtime.currentLine(call))
  const service = new ObservedService({ env, topicOf, line })
  const requested = REQUESTED_TOPICS.in(outside)
  let statements = 0
  return {
    follow(broker: string, tap: ConnectionTap): ConnectionTap {
      service.follow(broker, tap)
      return requested === undefined ? tap : tap.subscribe(undefined, noteTopics(requested, topicOf))
    },
    called({ method, url, body }: OutsideCall): void {
      if (env.isTraced) env.observe({ kind: 'service-called', method, url, body: body.slice(0, LONGEST), source: null })
    },
    followBytes: ({ port }: Address): ByteTap | undefined =>
      env.isTraced && port === POSTGRES_PORT
        ? new ObservedStatements(
            env,
            () => line(),
            () => ++statements,
          )
        : undefined,
    followSqlite: () => observeSqlite(env, line, () => ++statements),
    wrote(text: string): void {
      env.observe({ kind: 'service-wrote', line: text, source: env.isTraced ? line() : null })
    },
  }
}
