/**
 * Covers the temporary folders with layers, so that what a service keeps there is compared, and gone in the next run.
 * These layers are kept in memory, because the harness's own folder lies in a temporary folder.
 */
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { MountTable } from '../namespace/mount-table.ts'
import type { MountNamespace } from '../namespace/mounts.ts'
import { Layer, removeLayer } from './layer.ts'
import { isWithin, realPathOf } from './paths.ts'

const existing = (folders: readonly string[]): readonly string[] =>
  [...new Set(folders.map(folder => realPathOf(folder)))].filter(folder => existsSync(folder))

/**
 * Programs name the last two in their code, whatever TMPDIR says. A TMPDIR such as `/tmp/user/1000` needs a layer of its
 * own, since an overlay cannot change what lies below a folder of another user. So inner folders come first.
 */
export const temporaryFolders = (): readonly string[] => existing([tmpdir(), '/var/tmp', '/tmp'])

/**
 * Programs must be able to write to these folders and to shared memory, so one that cannot have a single overlay is
 * replaced.
 * @param layered the folders that have a layer already
 * @param own the harness's folders
 * @param written by temporary folder, the layer that an earlier run has kept
 */
export function prepareTemporaryLayers(
  namespace: MountNamespace,
  layered: readonly string[],
  own: readonly string[],
  written: Readonly<Record<string, string>> = {},
): readonly Layer[] {
  const { points } = MountTable.of('self')
  const folders = existing([...temporaryFolders(), '/dev/shm'])
  return folders.flatMap(folder => {
    if (layered.some(root => isWithin(folder, root))) return []
    if (!points.some(one => one !== folder && isWithin(one, folder))) {
      const layer = Layer.inMemory(namespace, [folder], { layer: written[folder], copies: undefined })
      if (layer.problem === undefined) return layer
      removeLayer(namespace.parent, layer.folder)
    }
    return Layer.replacing(namespace, folder, written[folder], [...layered, ...own, ...folders])
  })
}

/** @param kept the folders that must look as they do now, wherever they lie */
export function coverTemporaryFolders(layers: readonly Layer[], kept: readonly string[]): void {
  for (const [at, layer] of layers.entries()) {
    const inner = layers.slice(0, at).flatMap(({ roots }) => roots)
    const outside = kept.filter(folder => !inner.some(root => isWithin(folder, root)))
    layer.cover([...outside, ...inner].map(folder => [folder, folder]))
  }
}
