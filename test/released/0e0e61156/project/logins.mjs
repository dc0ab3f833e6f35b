// Refuses only the right key, so a replay fails only if it has that value again.
export default () =>
  async ({ value }) => ({ isRefused: value === process.env.SHOP_KEY })
