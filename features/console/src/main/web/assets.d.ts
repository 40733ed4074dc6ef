declare module "*.css";

/** The address of the bundled file. */
declare module "*.svg" {
  const address: string;
  export default address;
}
