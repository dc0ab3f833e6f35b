/**
 * Tests UpdateFeatures: a level changes only when all brokers and controllers support the new one. Either all changes
 * of a request are applied or none.
 */
import { describe, expect, it } from 'vitest'
import { DEFAULT_SERVER_CONFIG } from '../../../src/config/cluster.ts'
import { ControllerState } from '../../../src/kafka/controller/controller-state.ts'
import type { ControllerContext } from '../../../src/kafka/controller/decision.ts'
import { bootstrapRecords, ELR_FEATURE } from '../../../src/kafka/metadata/features.ts'
import { updateFeatures } from '../../../src/kafka/controller/update-features.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { metadataRecord, type MetadataRecord } from '../../../src/kafka/protocol/metadata-records.ts'

const DIRECTORY = 'DDDDDDDDDDDDDDDDDDDDDQ'
const server = { ...DEFAULT_SERVER_CONFIG, metadataVersion: 26 }
const context = { server, nodeId: 101, configuredVoters: [101, 102] } as unknown as ControllerContext
/** Registration record of a controller. */
const registration = (controllerId: number, maxSupportedVersion: number): MetadataRecord =>
  metadataRecord('RegisterControllerRecord', {
    controllerId,
    incarnationId: DIRECTORY,
    features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion }],
  })

/** A state in which brokers 1 and 2 support metadata.version up to these levels, and so does controller 102. */
function stateOf(...newest: readonly number[]): ControllerState {
  return stateWith([registration(102, 31)], newest)
}

function stateWith(controllers: readonly MetadataRecord[], newest: readonly number[]): ControllerState {
  const state = new ControllerState()
  const records = [
    ...bootstrapRecords(server),
    ...newest.map((maxSupportedVersion, index) =>
      metadataRecord('RegisterBrokerRecord', {
        brokerId: index + 1,
        brokerEpoch: 5 + index,
        incarnationId: DIRECTORY,
        endPoints: [{ name: 'PLAINTEXT', host: 'broker', port: 9092, securityProtocol: 0 }],
        features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion }],
        rack: null,
        fenced: false,
        inControlledShutdown: false,
        logDirs: [DIRECTORY],
      }),
    ),
    ...controllers,
  ]
  state.apply({ baseOffset: 0, lastOffset: records.length - 1, epoch: 1, records })
  return state
}

function update(
  state: ControllerState,
  o: { context?: Partial<ControllerContext>; feature?: string; level: number; type?: number; validateOnly?: boolean },
) {
  return updateFeatures(
    state,
    { ...context, ...o.context },
    {
      timeoutMs: 0,
      validateOnly: o.validateOnly ?? false,
      featureUpdates: [
        {
          feature: o.feature ?? 'metadata.version',
          maxVersionLevel: o.level,
          allowDowngrade: false,
          upgradeType: o.type ?? 1,
        },
      ],
    },
  )
}

describe('UpdateFeatures', () => {
  it('raises the metadata version once every broker supports it', () => {
    const state = stateOf(30, 30)
    const { records, response } = update(state, { level: 30 })
    expect(response.errorCode).toBe(ErrorCode.NONE)
    state.apply({ baseOffset: 50, lastOffset: 50, epoch: 1, records })
    expect(state.image.features.get('metadata.version')).toBe(30)
  })

  it.each([
    ['a broker that does not support it', () => update(stateOf(30, 28), { level: 30 })],
    ['a controller that does not support it', () => update(stateOf(31, 31), { level: 31 })],
    [
      'another controller that does not support it',
      () => update(stateWith([registration(102, 28)], [30]), { level: 30 }),
    ],
    [
      'a configured voter that has not registered',
      () => update(stateWith([registration(103, 30)], [30]), { level: 30 }),
    ],
    ['an unknown feature', () => update(stateOf(30), { feature: 'made.up', level: 1 })],
    ['a downgrade that does not say so', () => update(stateOf(30), { level: 25 })],
    ['a downgrade past a change of the format', () => update(stateOf(30), { level: 22, type: 3 })],
    ['an unknown feature at level 0', () => update(stateOf(30), { feature: 'made.up', level: 0 })],
    ['an upgrade that claims to be a downgrade', () => update(stateOf(30), { level: 30, type: 2 })],
    ['a negative level', () => update(stateOf(30), { level: -1 })],
    ['an upgrade type that does not exist', () => update(stateOf(30), { level: 30, type: 0 })],
  ])('refuses %s', (_, ask) => {
    expect(ask()).toMatchObject({ records: [], response: { errorCode: ErrorCode.INVALID_UPDATE_VERSION } })
  })

  it('believes itself and not its registration, and waits for no voter where the log records them', () => {
    expect(
      update(stateWith([registration(101, 26), registration(102, 30)], [30]), { level: 30 }).response.errorCode,
    ).toBe(ErrorCode.NONE)
    expect(update(stateWith([], [30]), { level: 30, context: { configuredVoters: [] } }).response.errorCode).toBe(
      ErrorCode.NONE,
    )
  })

  it('lowers the metadata version where the format is the same, and names the feature in its results', () => {
    expect(update(stateOf(30), { level: 23, type: 2 })).toMatchObject({
      records: [{ data: { featureLevel: 23 } }],
      response: { results: [{ feature: 'metadata.version', errorCode: ErrorCode.NONE }] },
    })
  })

  it('writes nothing when it only validates', () => {
    expect(update(stateOf(30), { level: 30, validateOnly: true })).toMatchObject({
      records: [],
      response: { errorCode: ErrorCode.NONE },
    })
  })
})

describe('turning ELR on', () => {
  const minIsr = (resourceName: string, value: string | null): MetadataRecord =>
    metadataRecord('ConfigRecord', { resourceType: 4, resourceName, name: 'min.insync.replicas', value })
  const level = (name: string, featureLevel: number): MetadataRecord =>
    metadataRecord('FeatureLevelRecord', { name, featureLevel })
  const turnOn = (...before: MetadataRecord[]) =>
    update(stateWith([level(ELR_FEATURE, 0), ...before], []), {
      feature: ELR_FEATURE,
      level: 1,
      context: { configuredVoters: [], server: { ...server, minInsyncReplicas: 3 } },
    })

  it('gives the cluster the configured min.insync.replicas, and takes a broker its own', () => {
    expect(turnOn(minIsr('', null), minIsr('2', '1')).records).toEqual([
      minIsr('', '3'),
      minIsr('2', null),
      level(ELR_FEATURE, 1),
    ])
  })

  it('keeps the value that the cluster has', () => {
    expect(turnOn(minIsr('', '2')).records).toEqual([level(ELR_FEATURE, 1)])
  })

  it('needs metadata.version 4.0-IV1', () => {
    expect(turnOn(level('metadata.version', 22)).response.errorCode).toBe(ErrorCode.INVALID_UPDATE_VERSION)
    expect(turnOn(level('metadata.version', 23)).response.errorCode).toBe(ErrorCode.NONE)
  })
})
