/** The platforms for which a release has a binary, as Node's `process.platform` and `process.arch`. */
export const PLATFORMS = ['linux-x64'];
