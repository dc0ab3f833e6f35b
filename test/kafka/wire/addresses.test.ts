/** Clients outside get no host name of the simulation in any response that names brokers. */
import { describe, expect, it } from 'vitest'
import { ALL_API_KEYS, ApiKey, apiDescription } from '../../../src/kafka/protocol/api-keys.ts'
import { messageTable } from '../../../src/kafka/protocol/codec.ts'
import { withAddresses } from '../../../src/kafka/wire/addresses.ts'

const OUTSIDE = { host: '127.0.0.1', port: 19_092 }
const inside = { host: 'broker-1', port: 9_092 }

describe('addresses in responses', () => {
  it('are replaced for a node that clients reach, and for no other', () => {
    const brokers = [
      { nodeId: 1, ...inside, rack: null },
      { nodeId: 101, ...inside, rack: null },
    ]
    const answer = withAddresses(ApiKey.Metadata, { brokers }, id => (id === 1 ? OUTSIDE : undefined))
    expect(answer).toEqual({ brokers: [{ ...brokers[0], ...OUTSIDE }, brokers[1]] })
  })

  it('are replaced in both forms of FindCoordinator', () => {
    const node = { nodeId: 2, ...inside }
    expect(withAddresses(ApiKey.FindCoordinator, node, () => OUTSIDE)).toEqual({ ...node, ...OUTSIDE })
    expect(withAddresses(ApiKey.FindCoordinator, { coordinators: [node] }, () => OUTSIDE)).toEqual({
      coordinators: [{ ...node, ...OUTSIDE }],
    })
  })

  it('are found in every response that has a host and a port', () => {
    const left = ALL_API_KEYS.filter(apiKey => {
      const { response } = apiDescription(apiKey)
      const table = messageTable(response)
      const structures = Object.entries(table.structs).filter(([, fields]) => {
        const names = fields.map(({ name }) => name)
        return names.includes('host') && names.includes('port')
      })
      if (structures.length === 0) return false
      const field = table.fields.find(({ type }) => type === `[]${structures[0]![0]}`)
      if (field === undefined) return true
      const answer = withAddresses(apiKey, { [field.name]: [{ nodeId: 1, brokerId: 1, ...inside }] }, () => OUTSIDE)
      return !JSON.stringify(answer).includes(OUTSIDE.host)
    })
    expect(left).toEqual([
      // Addresses of controllers, to which clients do not connect.
      ApiKey.DescribeQuorum,
      ApiKey.UpdateRaftVoter,
      // Addresses of the applications themselves.
      ApiKey.StreamsGroupHeartbeat,
      ApiKey.StreamsGroupDescribe,
    ])
  })
})
