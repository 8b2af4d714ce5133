use super::*;
use conductor_sdk::testing::TestHost;

#[test]
fn an_old_block_is_unhealthy() -> Result<()> {
    let host = TestHost::new();
    host.option(L1Age::MAX_AGE, "30s");
    host.answer("l1", "eth_getBlockByNumber", r#"{"timestamp": "0x1"}"#);
    let mut check: L1Age = host.start_check()?;
    let found = host.judge(&mut check)?;
    assert_eq!(found.verdict(), Verdict::Unhealthy);
    assert_eq!(found.reason(), "l1.old");
    Ok(())
}
