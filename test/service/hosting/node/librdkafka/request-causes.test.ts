/** Which commits of librdkafka get the line of a call. A story calls the others automatic. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../../../src/kafka/protocol/api-keys.ts'
import { RequestCauses } from '../../../../../src/service/hosting/node/librdkafka/add-on/request-causes.ts'

const COMMIT = Buffer.from([0, 0, 0, 2, 0, ApiKey.OffsetCommit])

it.each([
  [false, true, [true, true, true]],
  [true, true, [true, true, false]],
  [true, false, [true, false, false]],
])('with automatic commits %s, and two calls with offsets %s, are %j', (commitsByItself, hasOffsets, expected) => {
  const causes = Object.assign(new RequestCauses(), { commitsByItself })
  for (let calls = 0; calls < 2; calls++) causes.noteCommit(code => code(), hasOffsets)
  expect(expected.map(() => causes.of(COMMIT) !== undefined)).toEqual(expected)
})
