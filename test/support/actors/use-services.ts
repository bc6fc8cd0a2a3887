import { afterEach } from '@jest/globals';
import { serve, type Served, type ServeOptions } from 'maelstate/service';

/** Returns a function that serves a machine, module, or service until the end of the current test. */
export function useServices(): (source: object, options?: ServeOptions) => Promise<any> {
  const running: Served[] = [];
  afterEach(() => Promise.all(running.splice(0).map((service) => service.close())));
  return async (source, options) => {
    const defaults = { log: () => {}, timeoutMs: 30_000, totalTimeoutMs: 30_000 };
    const service = (await serve(source as never, { ...defaults, ...options })) as Served;
    running.push(service);
    return service;
  };
}
