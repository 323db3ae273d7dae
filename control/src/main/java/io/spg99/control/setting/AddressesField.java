package io.spg99.control.setting;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.util.List;
import java.util.Optional;

/** The field {@code allowed_addresses} of a database. */
public final class AddressesField {

    public static final String NAME = DatabaseSetting.ALLOWED_ADDRESSES.field();

    /** The number is limited, because each login goes through the list. */
    public static final int MAX_RANGES = 100;

    private AddressesField() {}

    /** Returns empty if the body lacks the field. */
    static Optional<List<String>> read(JsonBody body) {
        return body.list(NAME).map(ranges -> {
            if (ranges.equals(List.of(ValueType.Addresses.ANY))) {
                return List.of();
            }
            if (ranges.size() > MAX_RANGES) {
                throw ApiError.field(NAME, "can have at most " + MAX_RANGES + " ranges");
            }
            try {
                AddressRanges.parse(ranges);
            } catch (IllegalArgumentException e) {
                throw ApiError.field(NAME, String.valueOf(e.getMessage()));
            }
            return ranges;
        });
    }
}
