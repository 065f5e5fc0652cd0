/** Whether the slowest checks run. `cargo xtask test` and CI leave them to `cargo xtask test --all`. */
export const nightly = !['default', 'ci'].includes(process.env.RINGLAB_TIER);
