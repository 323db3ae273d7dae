package io.spg99.control.table;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.control.job.GatewayTunnel;
import io.spg99.control.job.JobFailure;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.Protocol;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.sql.SQLException;
import java.util.Map;
import org.postgresql.copy.CopyIn;

/** Passes the output of a COPY to another one in small pieces. JDBC would hold each row, which can have 1 GB. */
final class RowStream {

    private static final int PIECE_BYTES = 64 * 1024;

    private RowStream() {}

    /** Ends {@code target} and returns the number of rows. After a failure, the caller must not commit. */
    static long copy(GatewayTunnel tunnel, String database, String select, CopyIn target) throws SQLException {
        try (Socket socket = tunnel.connect()) {
            ByteBuf request = Unpooled.buffer();
            ClientMessages.startup(request, Map.of("user", tunnel.user(), "database", database));
            ClientMessages.password(request, tunnel.password());
            ClientMessages.query(request, "COPY (" + select + ") TO STDOUT");
            socket.getOutputStream().write(ByteBufUtil.getBytes(request));
            String sent =
                    relay(new DataInputStream(new BufferedInputStream(socket.getInputStream(), PIECE_BYTES)), target);
            long rows = target.endCopy();
            if (!sent.equals("COPY " + rows)) {
                throw new IllegalStateException("a copy has lost rows: sent=" + sent + " stored=" + rows);
            }
            return rows;
        } catch (IOException e) {
            throw new JobFailure("the connection to the temporary branch was lost: try again");
        }
    }

    /** Returns the tag with which the source has completed its COPY. */
    private static String relay(DataInputStream in, CopyIn target) throws IOException, SQLException {
        byte[] piece = new byte[PIECE_BYTES];
        while (true) {
            byte type = in.readByte();
            int length = in.readInt() - Integer.BYTES;
            if (type == Protocol.COPY_DATA) {
                for (int left = length; left > 0; left -= PIECE_BYTES) {
                    int bytes = Math.min(left, PIECE_BYTES);
                    in.readFully(piece, 0, bytes);
                    target.writeToCopy(piece, 0, bytes);
                }
                continue;
            }
            if (length > PIECE_BYTES) {
                throw new JobFailure("the temporary branch has sent a message of " + length + " bytes instead of rows");
            }
            in.readFully(piece, 0, length);
            BackendMessage message =
                    BackendMessage.read(new FrameDecoder.Frame(type, Unpooled.wrappedBuffer(piece, 0, length)));
            if (message instanceof BackendMessage.Complete complete) {
                return complete.tag();
            }
            if (message instanceof BackendMessage.Report report && report.error()) {
                throw new JobFailure("cannot read the old rows: " + report.field('M'));
            }
        }
    }
}
