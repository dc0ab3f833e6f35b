/** Requests in an envelope, as a broker forwards them. */
import { encodeEnvelope } from '../../../../src/kafka/controller/envelope.ts'
import type * as T from '../../../../src/kafka/protocol/generated/types.ts'
import { drawVersion } from '../../conversation.ts'
import type { Move } from '../../move.ts'
import { controllerMove } from '../controller-memory.ts'

const withInt16 = (bytes: Uint8Array, at: number, value: number): Uint8Array =>
  Uint8Array.of(...bytes.subarray(0, at), value >> 8, value, ...bytes.subarray(at + 2))

const DAMAGES: readonly ((envelope: T.EnvelopeRequest) => Partial<T.EnvelopeRequest>)[] = [
  ({ requestData }) => ({ requestData: requestData.subarray(0, -1) }),
  ({ requestData }) => ({ requestData: requestData.subarray(0, 6) }),
  ({ requestData }) => ({ requestData: Uint8Array.of(...requestData, 0) }),
  // An unknown API, and an unknown version.
  ({ requestData }) => ({ requestData: withInt16(requestData, 0, 999) }),
  ({ requestData }) => ({ requestData: withInt16(requestData, 2, 99) }),
  () => ({ requestData: new Uint8Array(0) }),
  () => ({ requestPrincipal: null }),
  ({ requestPrincipal }) => ({ requestPrincipal: requestPrincipal!.subarray(0, -3) }),
  ({ requestPrincipal }) => ({ requestPrincipal: withInt16(requestPrincipal!, 0, 7) }),
  () => ({ clientHostAddress: new Uint8Array(3) }),
]

/** @param moves also of APIs that brokers must not forward */
export const enveloped = (weight: number, moves: readonly Move[]): Move =>
  controllerMove('Envelope', weight, turn => {
    const { dice } = turn
    const move = dice.pick(...moves)
    const apiVersion = drawVersion(dice, move)
    const inner = { apiKey: move.apiKey, apiVersion, body: move.draw({ ...turn, version: apiVersion }).body }
    const envelope = encodeEnvelope({ ...inner, correlationId: 7, clientId: 'forwarded' }, true)
    return { body: { ...envelope, ...(dice.withProbability(0.25) && dice.pick(...DAMAGES)(envelope)) }, inner }
  })
