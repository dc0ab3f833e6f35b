/** What a broker promises about its fetch sessions (KIP-227). */
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { Rule } from './rule-monitor.ts'
import type { Answered } from './watch.ts'

const { NONE } = ErrorCode

export const keepsFetchSession: Rule = {
  id: 'keeps-fetch-session',
  says: 'A broker accepts the next epoch of a fetch session',
  watch(watch, broke) {
    const latest = new Map<number, Answered<'Fetch'>>()
    watch.responded('Fetch', exchange => {
      const { server, connection, request, response } = exchange
      const before = latest.get(connection)
      latest.set(connection, exchange)
      if (response.errorCode !== ErrorCode.INVALID_FETCH_SESSION_EPOCH || before?.response.errorCode !== NONE) return
      const { sessionId, throttleTimeMs } = before.response
      if (
        throttleTimeMs === 0 &&
        sessionId === request.sessionId &&
        request.sessionEpoch === before.request.sessionEpoch + 1
      )
        broke(
          server,
          `refuses epoch ${request.sessionEpoch} of fetch session ${sessionId}, although it is the next one`,
        )
    })
  },
}
