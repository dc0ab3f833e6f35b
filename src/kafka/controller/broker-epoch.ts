/** Rejects requests from an earlier incarnation of a broker (KIP-380; ClusterControlManager#checkBrokerEpoch). */
import type { Defects } from '../../catalogue/defects.ts'
import type { BrokerRegistration } from '../metadata/broker-registration.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ControllerState } from './controller-state.ts'

/** @throws ApiError STALE_BROKER_EPOCH */
export function checkBrokerEpoch(
  state: ControllerState,
  defects: Defects,
  brokerId: number,
  brokerEpoch: number,
): BrokerRegistration {
  const broker = state.image.brokers.get(brokerId)
  const isStale = broker?.brokerEpoch !== brokerEpoch && !defects.has('KIP-380')
  if (broker === undefined || isStale) throw new ApiError(ErrorCode.STALE_BROKER_EPOCH)
  return broker
}
