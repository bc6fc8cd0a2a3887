/** The default HTTP port of a service. */
export const SERVICE_PORT = 4280;
