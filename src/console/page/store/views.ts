import type { View } from '../shell/view.ts'

/** The views of this folder, in the order of the sidebar. */
export const STORE_VIEWS: readonly View[] = []
