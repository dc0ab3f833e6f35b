/** Tests which end offsets are compared: those of different clients, isolation levels and leader epochs. */
import { expect, it } from 'vitest'
import { kafkaLogChecker } from '../../../checkers/kafka-log/kafka-log-checker.ts'
import { h, checkWith } from '../collections/recorded-history.ts'

/** Clients 1 and 2 read uncommitted, 3 and 4 committed. */
const end = (client: number, ...offsetAndEpoch: number[]): string =>
  `${client} list-offsets ${JSON.stringify(['orders-0', 'latest', ...offsetAndEpoch])} ok`

it.each([
  ['one client', end(1, 9), end(1, 8), 1],
  ['two clients without epochs', end(1, 9), end(2, 8), 0],
  ['another client at the same leader', end(1, 9, 4), end(2, 8, 4), 1],
  ['another client at the next leader', end(1, 9, 4), end(2, 8, 5), 1],
  ['another client at a deposed leader', end(1, 9, 5), end(2, 8, 4), 0],
  ['read_committed twice', end(3, 9, 4), end(4, 8, 5), 1],
  ['read_uncommitted after read_committed', end(3, 9, 4), end(1, 8, 5), 1],
  ['read_committed after read_uncommitted', end(1, 9, 4), end(3, 8, 5), 0],
])('%s', (_, first, second, count) => {
  const history = h(first, second).map(operation =>
    Number(operation.process) > 2 ? { ...operation, isolation: 'read_committed' } : operation,
  )
  const { findings } = checkWith(kafkaLogChecker, history)
  expect(findings.filter(({ anomaly }) => anomaly === 'offset-regression')).toHaveLength(count)
})
