/** The pods that Strimzi's operator would create: their names, node ids, storage and zones. */
import type { FoundParts } from './found.ts'
import { errorAt, type FilePlace, invalidValue, wholeNumberOf } from '../places.ts'
import { fieldsAt, itemsAt, nodeAt, textAt, valueAt, valueOfNode, type YamlNode } from '../yaml-nodes.ts'

export interface Pod {
  readonly name: string
  readonly id: number
  readonly roles: readonly string[]
  readonly place: FilePlace
  readonly rack: string | undefined
  readonly isEphemeral: boolean
}

const isZoneKey = (key: string | undefined): boolean => /zone|rack|datacenter/i.test(key ?? '')

/** The zones to which an affinity limits the pods. */
function zonesOf(pod: YamlNode | undefined, rackKey: string | undefined): string[] {
  const required = nodeAt(pod, 'affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution')
  return itemsAt(required, 'nodeSelectorTerms')
    .flatMap(term => itemsAt(term, 'matchExpressions'))
    .filter(one => textAt(one, 'operator') === 'In')
    .filter(one => (rackKey === undefined ? isZoneKey(textAt(one, 'key')) : textAt(one, 'key') === rackKey))
    .flatMap(one => itemsAt(one, 'values').flatMap(value => value.text ?? []))
}

/** The rules about zones that keep pods apart, or spread them. */
function zoneRulesOf(pod: YamlNode | undefined) {
  const rules = (...path: string[]) => itemsAt(pod, ...path).filter(one => isZoneKey(textAt(one, 'topologyKey')))
  return {
    apart: rules('affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'),
    spread: rules('topologySpreadConstraints'),
  }
}

/**
 * Whether the pods cannot start unless they are spread evenly over the zones that they may use, or over at least three.
 * @param labels the pods' labels, each with whether other pools have it too
 */
function mustSpread(pod: YamlNode | undefined, hasZones: boolean, labels: ReadonlyMap<string, boolean>): boolean {
  const selected = (rule: YamlNode): string[] =>
    [...fieldsAt(rule, 'labelSelector', 'matchLabels')].map(([name, { text }]) => `${name}=${text}`)
  const applies = (rule: YamlNode): boolean =>
    nodeAt(rule, 'labelSelector', 'matchExpressions') === undefined &&
    selected(rule).every(label => labels.has(label)) &&
    selected(rule).some(label => !labels.get(label))
  const isStrict = (rule: YamlNode): boolean =>
    textAt(rule, 'whenUnsatisfiable') === 'DoNotSchedule' &&
    textAt(rule, 'maxSkew') === '1' &&
    (hasZones || Number(textAt(rule, 'minDomains')) >= 3)
  const { apart, spread } = zoneRulesOf(pod)
  return [...apart, ...spread.filter(isStrict)].some(applies)
}

function isEphemeral(storage: YamlNode | undefined, name: string, found: FoundParts): boolean {
  const volumes = textAt(storage, 'type') === 'jbod' ? itemsAt(storage, 'volumes') : [storage]
  const ephemeral = volumes.filter(volume => textAt(volume, 'type') === 'ephemeral').length
  if (ephemeral > 0 && ephemeral < volumes.length)
    found.doubt('mixed-storage', `Only some volumes of ${name} are ephemeral, which is not simulated.`, {
      canOnlyHarm: true,
    })
  return ephemeral > 0 && ephemeral === volumes.length
}

/** The ids that the pool has, or that its annotation asks for, as in `[3, 10-19]`. */
function wantedIds(pool: YamlNode): number[] {
  const present = itemsAt(pool, 'status', 'nodeIds').map(node => wholeNumberOf(valueOfNode(node, 'nodeIds'), 0))
  const ranges = valueAt(pool, 'metadata', 'annotations', 'strimzi.io/next-node-ids')?.text() ?? ''
  const next = [...ranges.matchAll(/(\d+)(?:\s*-\s*(\d+))?/g)].flatMap(([, from, to = from]) =>
    Array.from({ length: Math.min(1_000, Number(to) - Number(from) + 1) }, (_, index) => Number(from) + index),
  )
  return [...new Set([...present, ...next])]
}

function rolesOf(spec: YamlNode): string[] {
  const roles = itemsAt(spec, 'roles').map(role => role.text ?? '')
  if (roles.length === 0) throw errorAt(spec.place, 'this node pool has no roles', 'add broker, controller, or both')
  if (roles.some(role => role !== 'broker' && role !== 'controller'))
    throw invalidValue(valueAt(spec, 'roles')!, 'broker, controller, or both')
  return roles
}

function replicasOf(spec: YamlNode, least: number): number {
  const replicas = valueAt(spec, 'replicas')
  if (replicas === undefined) throw errorAt(spec.place, 'replicas is missing', 'add the number of pods')
  return wholeNumberOf(replicas, least, 1_000)
}

/**
 * @param pools empty: `common` itself has the number of replicas
 * @param common `spec.kafka` or `spec.zookeeper`
 */
export function podsOf(
  cluster: string,
  pools: readonly YamlNode[],
  common: YamlNode,
  found: FoundParts,
  part: 'kafka' | 'zookeeper' = 'kafka',
): Pod[] {
  const groups =
    pools.length === 0
      ? [{ name: part, spec: common, roles: ['broker'], replicas: replicasOf(common, 1), wanted: [] }]
      : pools.map(pool => {
          const spec = nodeAt(pool, 'spec') ?? pool
          const name = textAt(pool, 'metadata', 'name') ?? ''
          return { name, spec, roles: rolesOf(spec), replicas: replicasOf(spec, 0), wanted: wantedIds(pool) }
        })
  const twice = groups.find((group, index) => groups.findIndex(({ name }) => name === group.name) < index)
  if (twice !== undefined) throw errorAt(twice.spec.place, `there are two node pools '${twice.name}'`, 'remove one')
  const taken = new Set(groups.flatMap(({ wanted, replicas }) => wanted.slice(0, replicas)))
  const rack = nodeAt(common, 'rack')
  let next = 0
  const freeId = (): number => {
    while (taken.has(next)) next++
    return next++
  }
  // The operator gets the pools in the order of their names.
  return groups
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, spec, roles, replicas, wanted }) => {
      const template = nodeAt(spec, 'template', 'pod') ?? nodeAt(common, 'template', 'pod')
      const zones = zonesOf(template, textAt(rack, 'topologyKey'))
      const labels = new Map([
        [`strimzi.io/pool-name=${name}`, false],
        [`strimzi.io/name=${cluster}-${part}`, groups.length > 1],
        [`strimzi.io/cluster=${cluster}`, true],
      ])
      // Two pools that are each spread evenly need not be so together.
      const sharesRole = groups.some(other => other.name !== name && other.roles.some(role => roles.includes(role)))
      const isSpread = !sharesRole && mustSpread(template, zones.length > 0, labels)
      const hasRules = Object.values(zoneRulesOf(template)).flat().length > 0
      if (rack !== undefined || (part === 'kafka' && (zones.length > 0 || hasRules)))
        found.spread = { isKnown: rack !== undefined }
      if (rack !== undefined && !isZoneKey(textAt(rack, 'topologyKey')))
        found.assume(
          'rack-key',
          'The topologyKey of `rack` names no zone, so the answers about racks are not about zones.',
        )
      if (zones.length > 1)
        found.assume('zones', `The pods of ${name} are spread evenly over the zones that they may use.`)
      const ephemeral = isEphemeral(nodeAt(spec, 'storage') ?? nodeAt(common, 'storage'), name, found)
      return Array.from({ length: replicas }, (_, index): Pod => {
        const id = wanted[index] ?? freeId()
        const zone = zones[index % zones.length]
        const pod = `${cluster}-${name}-${id}`
        if (zones.length !== 1) found.movablePods.set(pod, { isSpread })
        return { name: pod, id, roles, place: spec.place, rack: zone, isEphemeral: ephemeral }
      })
    })
}
