/**
 * Reports requests to coordinators as the broker has read them, before any handler acts. Detectors of known issues
 * compare a coordinator's decisions with these requests.
 */
import type { ObservationOf } from '../../simulator/api/observation.ts'
import type { ApiName } from '../protocol/api-keys.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { BrokerContext } from './broker-context.ts'

type Fields = Pick<ObservationOf<'coordinator-request'>, 'action' | 'subject' | 'sender' | 'epoch' | 'producerId'>
type ObservedApi =
  | 'InitProducerId'
  | 'AddPartitionsToTxn'
  | 'AddOffsetsToTxn'
  | 'JoinGroup'
  | 'OffsetCommit'
  | 'TxnOffsetCommit'
type Handle<Api extends ApiName> = (context: BrokerContext, request: RpcRequest<Api>) => void

const FIELDS: { readonly [Api in ObservedApi]: (request: RpcRequest<Api>) => Fields | undefined } = {
  InitProducerId: ({ body: { transactionalId, producerId, producerEpoch }, peer }) =>
    transactionalId === null
      ? undefined
      : { action: 'init', subject: transactionalId, sender: peer, epoch: producerEpoch, producerId },
  // Later versions come from partition leaders, and leave these fields empty.
  AddPartitionsToTxn: ({ body, peer }) =>
    body.v3AndBelowTransactionalId === ''
      ? undefined
      : { action: 'add', subject: body.v3AndBelowTransactionalId, sender: peer, epoch: body.v3AndBelowProducerEpoch },
  AddOffsetsToTxn: ({ body, peer }) => ({
    action: 'add',
    subject: body.transactionalId,
    sender: peer,
    epoch: body.producerEpoch,
  }),
  JoinGroup: ({ body: { groupId, groupInstanceId, memberId } }) =>
    groupInstanceId === null || memberId !== ''
      ? undefined
      : { action: 'static-join', subject: groupId, sender: groupInstanceId, epoch: -1 },
  OffsetCommit: ({ body }) => ({
    action: 'commit',
    subject: body.groupId,
    sender: body.memberId,
    epoch: body.generationIdOrMemberEpoch,
  }),
  TxnOffsetCommit: ({ body }) => ({
    action: 'commit',
    subject: body.groupId,
    sender: `producer ${body.producerId} epoch ${body.producerEpoch}`,
    epoch: body.generationId,
  }),
}

export function observed<Api extends ObservedApi>(api: Api, handle: Handle<Api>): Handle<Api> {
  return (context, request) => {
    const fields = FIELDS[api](request)
    if (fields !== undefined)
      context.env.observe({ kind: 'coordinator-request', sendOrder: request.sendOrder, ...fields })
    handle(context, request)
  }
}
