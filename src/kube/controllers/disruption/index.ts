import type { Controller } from '../../client/runner/controller.ts'

/** The controllers of this folder. */
export const DISRUPTION_CONTROLLERS: readonly Controller[] = []
