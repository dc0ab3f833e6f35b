/** The project's own rules for oxlint. It is JavaScript, because oxlint cannot load TypeScript on Node 20. */

/** `const [a, b] = [x, y]` makes a reader count positions to find the value of a name. */
const ownDeclaration = {
  create: context => ({
    VariableDeclarator({ id, init }) {
      const value = init?.type === 'TSAsExpression' ? init.expression : init
      if (id.type !== 'ArrayPattern' || value?.type !== 'ArrayExpression') return
      if (value.elements.some(element => element?.type === 'SpreadElement')) return
      context.report({ node: id, message: 'Give each variable its own declaration.' })
    },
  }),
}

export default { meta: { name: 'trial' }, rules: { 'own-declaration': ownDeclaration } }
