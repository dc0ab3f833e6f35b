/**
 * Takes and restores snapshots of PGlite's in-memory data directory. Snapshots are copy-on-write: they refer to the
 * current buffer of each file, and a later write copies that buffer first.
 */
import type { FileNode, FileStream, FileSystem } from './engine-module.ts'

type SavedFile = readonly [node: FileNode, bytes: Uint8Array, length: number]

export interface FileImage {
  readonly folders: readonly (readonly [FileNode, Record<string, FileNode>])[]
  readonly files: readonly SavedFile[]
}

/** The operations that change the entries of a folder. */
const FOLDER_CHANGES = ['mknod', 'rename', 'unlink', 'rmdir', 'symlink']

export class FileImages {
  private readonly files: FileSystem
  readonly root: FileNode
  private readonly noted = new WeakSet<Uint8Array>()
  /** The latest snapshot, as long as no folder has changed. Listing a thousand files takes longer than a statement. */
  private latest: FileImage | undefined = undefined

  /** `path` is the folder to take snapshots of. It must contain a file. */
  constructor(files: FileSystem, path: string) {
    this.files = files
    this.root = files.lookupPath(path).node
    const file = Object.values(this.root.contents as Record<string, FileNode>).find(node => files.isFile(node.mode))!
    // All files share these operations.
    const operations = file.stream_ops
    const write = operations.write!
    operations.write = (stream, ...given) => {
      const { node } = stream
      if (this.noted.has(node.contents as Uint8Array)) node.contents = (node.contents as Uint8Array).slice()
      return write(stream, ...given)
    }
    const ofFolders = this.root.node_ops
    for (const name of FOLDER_CHANGES) {
      const change = ofFolders[name]!
      ofFolders[name] = (...given) => {
        this.latest = undefined
        return change(...given)
      }
    }
  }

  take(): FileImage {
    const { folders, files } = this.latest ?? this.list()
    const isUnchanged = ([node, bytes, length]: SavedFile): boolean =>
      node.contents === bytes && node.usedBytes === length
    return (this.latest = { folders, files: files.map(file => (isUnchanged(file) ? file : this.save(file[0]))) })
  }

  private list(): FileImage {
    const folders: [FileNode, Record<string, FileNode>][] = []
    const files: SavedFile[] = []
    const add = (folder: FileNode): void => {
      const entries = folder.contents as Record<string, FileNode>
      folders.push([folder, { ...entries }])
      for (const node of Object.values(entries)) {
        if (this.files.isDir(node.mode)) add(node)
        else files.push(this.save(node))
      }
    }
    add(this.root)
    return { folders, files }
  }

  private save(node: FileNode): SavedFile {
    const bytes = node.contents as Uint8Array
    this.noted.add(bytes)
    return [node, bytes, node.usedBytes]
  }

  /** Restores a snapshot. @returns a function that points the open files of a process to the restored files */
  restore(image: FileImage): (opened: FileSystem) => void {
    const { folders, files } = image
    if (folders !== this.latest?.folders)
      for (const [folder, entries] of folders) {
        folder.contents = { ...entries }
        for (const name in entries) {
          entries[name]!.parent = folder
          entries[name]!.name = name
        }
      }
    this.latest = image
    for (const [node, bytes, length] of files) {
      node.contents = bytes
      node.usedBytes = length
    }
    return ({ streams }) => {
      for (const stream of streams) if (stream) stream.node = this.present(stream.node)
    }
  }

  /** Finds the current node at the path of `node`. A file that was created again has a new node. */
  private present(node: FileNode): FileNode {
    const path: string[] = []
    for (let at = node; at !== this.root; at = at.parent) {
      if (at.parent === at) return node
      path.unshift(at.name)
    }
    let found: FileNode | undefined = this.root
    for (const name of path) found = (found?.contents as Record<string, FileNode> | undefined)?.[name]
    return found ?? node
  }
}

export type StreamImage = readonly (readonly [FileStream, number, number] | null)[]

/** Saves the open file descriptors of one process, with their positions and flags. */
export function takeStreams({ streams }: FileSystem): StreamImage {
  // PostgreSQL opens a thousand descriptors at its start to see how many it may have, which leaves the list that long.
  const open = streams.slice(0, streams.findLastIndex(Boolean) + 1)
  return Array.from(open, stream => (stream ? [stream, stream.position, stream.flags] : null))
}

export function restoreStreams(files: FileSystem, image: StreamImage): void {
  files.streams.length = image.length
  for (const [fd, saved] of image.entries()) {
    files.streams[fd] = saved === null ? null : saved[0]
    if (saved !== null) Object.assign(saved[0], { fd, position: saved[1], flags: saved[2] })
  }
}
