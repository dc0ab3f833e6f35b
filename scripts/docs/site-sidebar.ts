/** The sidebar of the site, from the manual's index, so that the two cannot differ. */
import { posix } from 'node:path'
import { linksOf } from './markdown.ts'

interface SidebarGroup {
  readonly text: string
  readonly collapsed: boolean
  readonly items: readonly { readonly text: string; readonly link: string }[]
}

/** @param read returns a page by its path from the root */
export function sidebarOf(index: string, read: (path: string) => string): SidebarGroup[] {
  const [, ...sections] = index.split(/^## /m)
  return sections.map((section, place) => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: place > 2,
    items: linksOf(section)
      .map(link => posix.join('docs', link))
      .map(path => ({ text: /^# (.+)$/m.exec(read(path))![1]!.replaceAll('`', ''), link: `/${path}` })),
  }))
}
