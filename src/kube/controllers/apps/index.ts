import type { Controller } from '../../client/runner/controller.ts'

/** The controllers of this folder. */
export const APPS_CONTROLLERS: readonly Controller[] = []
