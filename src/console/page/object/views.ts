import type { View } from '../shell/view.ts'

/** The views of this folder, in the order of the sidebar. */
export const OBJECT_VIEWS: readonly View[] = []
