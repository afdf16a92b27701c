import { packageFile } from '../../src/base/packages/index.ts'

/**
 * The environment in which Node keeps the stripped text and the compiled code of each module. A
 * test loads hundreds of `.ts` files, and a short one takes three quarters more CPU without this.
 */
export const COMPILE_CACHE = { NODE_COMPILE_CACHE: packageFile('.cache/compile') } as const
