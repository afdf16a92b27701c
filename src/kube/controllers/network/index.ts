/**
 * The addresses behind each Service, as Endpoints and as EndpointSlices.
 *
 * Two controllers derive them from the pods that a Service selects. For a Service without a
 * selector, a third mirrors the Endpoints that a user maintains into slices.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { endpointSlices } from './endpoint-slices.ts'
import { endpoints } from './endpoints.ts'
import { mirroring } from './mirroring.ts'

/** The controllers of Endpoints and EndpointSlices. */
export const NETWORK_CONTROLLERS: readonly Controller[] = [endpoints, endpointSlices, mirroring]
