export const bundled = true;
