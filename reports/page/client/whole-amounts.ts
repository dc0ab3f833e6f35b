/** Keeps each number beside its unit in all text that the script draws, as `page-frame.ts` does for the static HTML. */
import { type ComponentChild, Fragment, h, options } from 'preact'
import { splitAtAmounts } from '../unbroken.ts'

function withWholeAmounts(child: ComponentChild): ComponentChild {
  const parts = typeof child === 'string' ? splitAtAmounts(child) : []
  return parts.length < 2 ? child : parts.map((part, index) => (index % 2 === 0 ? part : h('no-break', null, part)))
}

/** Preact calls this hook for each node that it creates, so no component has to think of its units. */
export function keepAmountsWhole(): void {
  options.vnode = ({ type, props }) => {
    // A component may need its children as strings, and an option can hold only text.
    if (type !== Fragment && (typeof type !== 'string' || type === 'no-break' || type === 'option')) return
    const { children } = props
    props.children = Array.isArray(children) ? children.map(withWholeAmounts) : withWholeAmounts(children)
  }
}
