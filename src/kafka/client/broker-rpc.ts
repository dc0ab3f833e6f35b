/** The part of `RpcClient` that clients use, so that tests can replace it. */
import type { RpcClient } from '../rpc/rpc-client.ts'

export type { RpcResult } from '../rpc/rpc-client.ts'
export type BrokerRpc = Pick<
  RpcClient,
  'features' | 'send' | 'canSend' | 'isReady' | 'inFlight' | 'backoffLeft' | 'close'
>
