/// The interfaces of plugins. They are released API, and grow only by default methods.
///
/// A plugin is a folder of jars. One jar has `Concord-Plugin-Api` in its manifest, and names its
/// factories in `META-INF/services`. No plugin runs on the event loop of a member or while a log
/// entry is applied.
@NullMarked
package io.concordkv.plugin;

import org.jspecify.annotations.NullMarked;
