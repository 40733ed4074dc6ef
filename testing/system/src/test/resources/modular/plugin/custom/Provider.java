package custom;

import example.Origin;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.util.List;

/// The engine `lsm` under another name.
public final class Provider implements EngineProvider {
  private final EngineProvider lsm = Engines.installed().provider("lsm");

  @Override
  public String name() {
    return Origin.name();
  }

  @Override
  public boolean durable() {
    return true;
  }

  @Override
  public List<Setting> settings() {
    return lsm.settings();
  }

  @Override
  public Engine open(Env env, String directory, Settings settings) {
    return lsm.open(env, directory, settings);
  }

  @Override
  public void destroy(FileSystem files, String directory) {
    lsm.destroy(files, directory);
  }
}
