/** Tells the format of each file from its content, and hands it to the reader of that format. */
import { basename, dirname, resolve } from 'node:path'
import { isOfClient, mayHideAcks, readClient } from './client-settings.ts'
import { readCompose } from './compose.ts'
import { servicesIn } from '../compose-services.ts'
import type { FoundParts } from './found.ts'
import { errorAt, textOf } from '../places.ts'
import { readProperties, unknownFormat } from './properties.ts'
import { filesAt, isPlainFile, readConfigText, readFoundText } from '../read-text.ts'
import { propertiesDocuments, withoutMavenVariables, yamlDocuments } from '../settings-documents.ts'
import { addSnapshot } from './running-cluster.ts'
import { isSnapshot, parseSnapshot } from './snapshot-file.ts'
import { isToolsOutput, ToolsOutput } from './tools-output.ts'
import { isResource, readStrimzi } from './strimzi.ts'
import { skipText, skipYaml } from './unread-settings.ts'
import { parseYamlNodes, type YamlNode } from '../yaml-nodes.ts'

/** `name: value` may also be a property, so YAML is told by the keys of its formats, or by a key that opens a map. */
const YAML_SIGNS =
  /^[ \t]*["']?(?:apiVersion|kind|services)["']?[ \t]*:|^[\w-]+:[ \t]*(?:&\S+[ \t]*)?(?:#.*)?\n\s*[ -]|^\s*\{\s*"/m

const OF_FRAMEWORK = /^(?:%[^.]*\.)?(?:spring|quarkus|mp|micronaut)\./
const isApplicationFile = (file: string): boolean => /^application(?:-.+)?\.(?:properties|ya?ml)$/.test(basename(file))

export function readFiles(files: readonly string[], found: FoundParts): void {
  const compose: YamlNode[] = []
  const resources: YamlNode[] = []
  const properties = new Map<string, string>()
  const snapshots = new Map<string, string>()
  const tools = new ToolsOutput()
  for (const file of files) {
    const text = readConfigText(file)
    if (text.trim() === '') throw errorAt({ file }, 'this is empty', 'check the command that wrote it')
    found.contents.set(file, '')
    if (isSnapshot(text)) snapshots.set(file, text)
    else if (isToolsOutput(text)) tools.read(file, text, found)
    else if (YAML_SIGNS.test(text)) {
      const documents = parseYamlNodes(file, /^spring[.:]/m.test(text) ? withoutMavenVariables(text) : text)
      const ofCompose = documents.filter(servicesIn)
      const ofKubernetes = documents.filter(isResource)
      if (ofCompose.length + ofKubernetes.length === 0) readApplication(file, text, found)
      else for (const other of documents) if (!servicesIn(other) && !isResource(other)) skipYaml(other, found)
      compose.push(...ofCompose)
      for (const document of ofKubernetes) resources.push(document)
    } else properties.set(file, text)
  }
  const [, second] = [...snapshots.keys(), ...(tools.source?.kind === 'tools' ? [tools.source.file] : [])]
  if (second !== undefined)
    throw errorAt({ file: second }, 'a snapshot already describes the cluster', 'pass one file of `trial snapshot`')
  if (tools.source !== undefined) addSnapshot(tools.snapshot(), tools.source, found)
  for (const [file, text] of snapshots) addSnapshot(parseSnapshot(file, text), { file, kind: 'snapshot' }, found)
  const mounted = readCompose(compose, found).map(file => resolve(file))
  readStrimzi(resources, found)
  for (const [file, text] of properties)
    if (mounted.includes(resolve(file))) found.contents.set(file, 'properties that a compose service mounts')
    else readProperties(file, text, found)
  const other = found.servers.find(
    ({ source, settings }) => source.format !== 'describe' && textOf(settings.get('process.roles')) !== 'controller',
  )
  if (found.isOfRunningCluster && other !== undefined)
    throw errorAt(other.place, 'the running cluster has already described its brokers', 'leave out this file')
  skipOtherProfiles(files, found)
}

/** A program may be started with any of its profiles, and then also loads their files. */
function skipOtherProfiles(files: readonly string[], found: FoundParts): void {
  const passed = new Set(files.map(file => resolve(file)))
  const folders = new Set(files.filter(isApplicationFile).map(file => dirname(file)))
  for (const file of [...folders].flatMap(filesAt).filter(isApplicationFile).sort()) {
    if (passed.has(resolve(file)) || !isPlainFile(file)) continue
    const text = readFoundText(file)
    skipText({ file }, text, found)
    const documents = file.endsWith('.properties') ? propertiesDocuments(file, text) : yamlDocuments(file, text)
    if (documents.flat().some(([key]) => mayHideAcks(key)))
      found.skipped.push({
        place: { file },
        name: 'acks',
        text: '',
        cause: 'was not passed, and may lead to another acks',
      })
  }
}

function readApplication(file: string, text: string, found: FoundParts): void {
  const documents = yamlDocuments(file, text)
  const keys = documents.flat().map(([key]) => key)
  // Other YAML, such as the values of a chart, may describe the brokers beside their clients.
  const isApplication = isApplicationFile(file) || keys.some(key => OF_FRAMEWORK.test(key))
  if (!isApplication || !keys.some(isOfClient)) throw unknownFormat(file)
  readClient(file, 'yaml', documents, found)
}
